//! The assignors of consumer groups (KIP-848), `uniform` and `range`, which divide the partitions
//! among the members; and that of share groups (KIP-932), `simple`.

use tabmq_base::sorted::{SortedMap, SortedSet, sort_short};
use tabmq_base::types::{LogId, TopicId};

use super::consumer_group::{SIMPLE, Target};

/// The names of the assignors. The first is the default.
pub(crate) const ASSIGNORS: [&str; 2] = ["uniform", "range"];

/// A member, as an assignor sees it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Candidate {
    /// `group.instance.id` of a static member.
    pub instance: Option<String>,
    /// The topics it subscribes to.
    pub topics: SortedSet<TopicId>,
    /// Its target assignment so far.
    pub before: Target,
}

/// Divides the partitions among members. `counts`: the number of partitions of each topic. A
/// partition whose topic has no subscriber goes to nobody.
pub(crate) fn assign(
    assignor: &str,
    members: &SortedMap<String, Candidate>,
    counts: &SortedMap<TopicId, usize>,
) -> SortedMap<String, Target> {
    let mut targets = members
        .keys()
        .map(|id| (id.clone(), Target::new()))
        .collect();
    match assignor {
        SIMPLE => simple(members, counts, &mut targets),
        "range" => range(members, counts, &mut targets),
        _ => uniform(members, counts, &mut targets),
    }
    targets
}

/// Gives each partition to at least one subscriber, and each subscriber at least one partition.
/// With more members than partitions, several share one.
fn simple(
    members: &SortedMap<String, Candidate>,
    counts: &SortedMap<TopicId, usize>,
    targets: &mut SortedMap<String, Target>,
) {
    let mut first_member = 0;
    for (topic, count) in counts {
        let subscribers: Vec<&String> = members
            .iter()
            .filter(|(_, member)| member.topics.contains(topic))
            .map(|(id, _)| id)
            .collect();
        let all: Vec<LogId> = partitions_of(*topic, *count).collect();
        if subscribers.is_empty() || all.is_empty() {
            continue;
        }

        // Each topic begins with another member, so that topics of one partition do not all go to
        // the first.
        for at in 0..all.len().max(subscribers.len()) {
            let id = subscribers.get((first_member + at) % subscribers.len());
            let log = all.get(at % all.len());
            if let (Some(target), Some(log)) = (id.and_then(|id| targets.get_mut(*id)), log) {
                target.insert(*log);
            }
        }
        first_member += all.len();
    }
}

fn partitions_of(topic_id: TopicId, count: usize) -> impl Iterator<Item = LogId> {
    (0..count as i32).map(move |index| LogId {
        topic_id,
        partition: index.into(),
    })
}

/// Gives each subscriber of a topic consecutive partitions, in the order of instance ids and then
/// of member ids. Topics with the same number of partitions are divided in the same way, so that a
/// member can join their records.
fn range(
    members: &SortedMap<String, Candidate>,
    counts: &SortedMap<TopicId, usize>,
    targets: &mut SortedMap<String, Target>,
) {
    let mut order: Vec<(&String, &Candidate)> = members.iter().collect();
    let sort_key = |(id, member): &(&String, &Candidate)| {
        (
            member.instance.is_none(),
            member.instance.clone(),
            (*id).clone(),
        )
    };
    sort_short(&mut order, |a, b| sort_key(a) < sort_key(b));
    for (topic, count) in counts {
        let subscribers: Vec<_> = order
            .iter()
            .filter(|(_, member)| member.topics.contains(topic))
            .collect();
        let (each, extra) = match subscribers.len() {
            0 => continue,
            subscribed => (count / subscribed, count % subscribed),
        };
        let mut unassigned = partitions_of(*topic, *count);
        for (at, (id, _)) in subscribers.into_iter().enumerate() {
            let quota = each + usize::from(at < extra);
            if let Some(target) = targets.get_mut(*id) {
                target.extend(unassigned.by_ref().take(quota));
            }
        }
    }
}

/// Gives all members the same number of partitions, or as close to that as their subscriptions
/// allow. A member keeps its partitions if it does not have too many.
fn uniform(
    members: &SortedMap<String, Candidate>,
    counts: &SortedMap<TopicId, usize>,
    targets: &mut SortedMap<String, Target>,
) {
    // Here a member is identified by its index in `members`. Each starts with those of its previous
    // partitions that still exist and that it still subscribes to.
    let mut owners: SortedMap<LogId, usize> = SortedMap::new();
    let mut loads = vec![0usize; members.len()];
    let exists = |log: &LogId| {
        let count = counts.get(&log.topic_id).copied().unwrap_or(0);
        usize::try_from(log.partition.0).is_ok_and(|index| index < count)
    };
    for (id, member) in members.values().enumerate() {
        for log in member
            .before
            .iter()
            .filter(|log| exists(log) && member.topics.contains(&log.topic_id))
        {
            if !owners.contains_key(log) {
                owners.insert(*log, id);
                loads[id] += 1;
            }
        }
    }

    let subscribers = |topic: &TopicId| -> Vec<usize> {
        members
            .values()
            .enumerate()
            .filter(|(_, member)| member.topics.contains(topic))
            .map(|(id, _)| id)
            .collect()
    };
    // The topics with the fewest subscribers come first, because their partitions have the least
    // choice.
    let mut topics: Vec<_> = counts
        .iter()
        .map(|(topic, count)| (subscribers(topic), *topic, *count))
        .collect();
    topics.retain(|(subscribers, ..)| !subscribers.is_empty());
    sort_short(&mut topics, |a, b| (a.0.len(), a.1) < (b.0.len(), b.1));

    let mut unbalanced = true;
    // The first round assigns the partitions that have no owner. Every round also moves partitions
    // to subscribers that have at least two fewer than the owner, until none can move.
    while unbalanced {
        unbalanced = false;
        for (subscribers, topic, count) in &topics {
            for log in partitions_of(*topic, *count) {
                let Some(least_loaded) = subscribers.iter().copied().min_by_key(|id| loads[*id])
                else {
                    continue;
                };
                let owner = owners.get(&log).copied();
                if owner.is_some_and(|owner| loads[owner] <= loads[least_loaded] + 1) {
                    continue;
                }
                unbalanced = true;
                owners.insert(log, least_loaded);
                loads[least_loaded] += 1;
                if let Some(owner) = owner {
                    loads[owner] -= 1;
                }
            }
        }
    }

    let mut targets: Vec<&mut Target> = targets.values_mut().collect();
    for (log, owner) in owners {
        targets[owner].insert(log);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn topic(number: u128) -> TopicId {
        TopicId(uuid::Uuid::from_u128(number))
    }

    fn member(topics: &[u128]) -> Candidate {
        Candidate {
            topics: topics.iter().map(|number| topic(*number)).collect(),
            ..Candidate::default()
        }
    }

    fn sizes(targets: &SortedMap<String, Target>) -> Vec<usize> {
        targets.values().map(SortedSet::len).collect()
    }

    #[test]
    fn range_divides_topics_with_as_many_partitions_in_the_same_way() {
        let members = SortedMap::from([
            ("a".to_owned(), member(&[1, 2])),
            ("b".to_owned(), member(&[1, 2])),
        ]);
        let targets = assign(
            "range",
            &members,
            &SortedMap::from([(topic(1), 3), (topic(2), 3)]),
        );
        let of_a: Vec<_> = targets
            .get("a")
            .unwrap()
            .iter()
            .map(|p| (p.topic_id, p.partition.0))
            .collect();
        assert_eq!(
            of_a,
            [(topic(1), 0), (topic(1), 1), (topic(2), 0), (topic(2), 1)]
        );
        assert_eq!(sizes(&targets), [4, 2]);
    }

    #[test]
    fn uniform_gives_a_new_member_its_share_and_leaves_the_rest_where_it_is() {
        let mut members = SortedMap::from([("a".to_owned(), member(&[1]))]);
        let counts = SortedMap::from([(topic(1), 6)]);
        let first = assign("uniform", &members, &counts);
        members.get_mut("a").unwrap().before = first.get("a").unwrap().clone();
        members.insert("b".to_owned(), member(&[1]));
        let second = assign("uniform", &members, &counts);
        assert_eq!(sizes(&second), [3, 3]);
        assert!(
            second
                .get("a")
                .unwrap()
                .iter()
                .all(|log_id| first.get("a").unwrap().contains(log_id))
        );
    }

    #[test]
    fn simple_gives_every_partition_and_every_member_something() {
        for (count, size) in [(1usize, 3usize), (3, 1), (3, 2), (2, 5), (4, 4)] {
            let members: SortedMap<_, _> = (0..size)
                .map(|at| (format!("m{at}"), member(&[1])))
                .collect();
            let targets = assign(SIMPLE, &members, &SortedMap::from([(topic(1), count)]));
            assert!(
                targets.values().all(|target| !target.is_empty()),
                "{targets:?}"
            );
            let given: SortedSet<LogId> = targets
                .values()
                .flat_map(|target| target.iter().copied())
                .collect();
            assert_eq!(given.len(), count);
        }
    }

    proptest! {
        #[test]
        fn each_partition_with_a_subscriber_has_one_owner_and_uniform_is_balanced_and_sticky(
            subscriptions in prop::collection::vec(prop::collection::btree_set(0u128..4, 0..4), 1..6),
            counts in prop::collection::vec(0usize..8, 4),
            same in any::<bool>(),
        ) {
            let counts: SortedMap<TopicId, usize> =
                counts.into_iter().enumerate().map(|(at, count)| (topic(at as u128), count)).collect();
            let first = subscriptions[0].clone();
            let members: SortedMap<String, Candidate> = subscriptions.into_iter().enumerate().map(|(at, topics)| {
                let topics = if same { first.clone() } else { topics };
                (format!("m{at}"), member(&topics.into_iter().collect::<Vec<_>>()))
            }).collect();
            for assignor in ASSIGNORS {
                let targets = assign(assignor, &members, &counts);
                for (topic, count) in &counts {
                    for log_id in partitions_of(*topic, *count) {
                        let owners = targets.iter().filter(|(_, target)| target.contains(&log_id));
                        let owners: Vec<_> = owners.map(|(id, _)| id).collect();
                        let wanted = members.values().any(|member| member.topics.contains(topic));
                        prop_assert_eq!(owners.len(), usize::from(wanted));
                        prop_assert!(owners.iter().all(|id| members.get(*id).unwrap().topics.contains(topic)));
                    }
                }
                if same && assignor == "uniform" {
                    let sizes = sizes(&targets);
                    prop_assert!(sizes.iter().max().unwrap() - sizes.iter().min().unwrap() <= 1);
                }
                let again = members.iter().map(|(id, member)| {
                    (id.clone(), Candidate { before: targets.get(id).unwrap().clone(), ..member.clone() })
                });
                prop_assert_eq!(assign(assignor, &again.collect(), &counts), targets);
            }
        }
    }
}
