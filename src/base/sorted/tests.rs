use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;

use super::*;

#[derive(Debug, Clone)]
enum Step {
    Insert(u8, u16),
    Remove(u8),
    GetKeyValue(u8),
    Add(u8, u16),
    OrInsert(u8, u16),
    Change(u8, u16),
    Keep(u8),
    Extend(Vec<(u8, u16)>),
    Clear,
}

fn step() -> impl Strategy<Value = Step> {
    let key = || any::<u8>().prop_map(|key| key % 24);
    prop_oneof![
        6 => (key(), any::<u16>()).prop_map(|(key, value)| Step::Insert(key, value)),
        4 => key().prop_map(Step::Remove),
        2 => key().prop_map(Step::GetKeyValue),
        2 => (key(), any::<u16>()).prop_map(|(key, value)| Step::Add(key, value)),
        2 => (key(), any::<u16>()).prop_map(|(key, value)| Step::OrInsert(key, value)),
        2 => (key(), any::<u16>()).prop_map(|(key, value)| Step::Change(key, value)),
        1 => key().prop_map(Step::Keep),
        1 => prop::collection::vec((key(), any::<u16>()), 0..8).prop_map(Step::Extend),
        1 => Just(Step::Clear),
    ]
}

proptest! {
    #[test]
    fn lists_of_any_length_are_sorted_stably(mut ours in prop::collection::vec((0..20u8, any::<u16>()), 0..200)) {
        let mut std = ours.clone();
        std.sort_by_key(|(key, _)| *key);
        sort_short(&mut ours, |a, b| a.0 < b.0);
        prop_assert_eq!(ours, std);
    }

    #[test]
    fn a_map_equals_a_btree_map(steps in prop::collection::vec(step(), 0..60)) {
        let mut ours = SortedMap::new();
        let mut std = BTreeMap::new();
        for step in steps {
            match step {
                Step::Insert(key, value) => prop_assert_eq!(ours.insert(key, value), std.insert(key, value)),
                Step::Remove(key) => prop_assert_eq!(ours.remove(&key), std.remove(&key)),
                Step::GetKeyValue(key) => {
                    prop_assert_eq!(ours.get_key_value(&key), std.get_key_value(&key));
                }
                Step::Add(key, value) => {
                    let sum = |there: &mut u16| *there = there.wrapping_add(value);
                    sum(ours.entry(key).or_default());
                    sum(std.entry(key).or_default());
                }
                Step::OrInsert(key, value) => {
                    prop_assert_eq!(ours.entry(key).or_insert(value), std.entry(key).or_insert(value));
                }
                Step::Change(key, value) => {
                    prop_assert_eq!(ours.get_mut(&key).map(|there| *there = value), std.get_mut(&key).map(|there| *there = value));
                    ours.values_mut().for_each(|there| *there ^= 1);
                    std.values_mut().for_each(|there| *there ^= 1);
                }
                Step::Keep(divisor) => {
                    ours.retain(|key, value| key % (divisor + 1) != 0 || *value % 2 == 0);
                    std.retain(|key, value| key % (divisor + 1) != 0 || *value % 2 == 0);
                }
                Step::Extend(entries) => {
                    ours.extend(entries.clone());
                    std.extend(entries);
                }
                Step::Clear => {
                    ours.clear();
                    std.clear();
                }
            }
            prop_assert!(ours.iter().eq(&std), "{:?} is not {:?}", ours, std);
            prop_assert!(ours.iter().rev().eq(std.iter().rev()));
            prop_assert!(ours.keys().eq(std.keys()) && ours.values().eq(std.values()));
            prop_assert_eq!((ours.len(), ours.is_empty()), (std.len(), std.is_empty()));
            for key in 0..=24 {
                prop_assert_eq!((ours.get(&key), ours.contains_key(&key)), (std.get(&key), std.contains_key(&key)));
                prop_assert!(ours.range(key..).eq(std.range(key..)));
                prop_assert!(ours.range_by(|other| *other < key).eq(std.range(key..)));
                prop_assert_eq!(ours.range(key..).len(), std.range(key..).count());
            }
            prop_assert_eq!(format!("{ours:?}"), format!("{std:?}"));
        }
        prop_assert_eq!(&ours, &std.clone().into_iter().rev().collect::<SortedMap<_, _>>());
        prop_assert!(ours.clone().into_keys().eq(std.clone().into_keys()));
        prop_assert!(ours.clone().into_values().eq(std.clone().into_values()));
        prop_assert!(ours.into_iter().eq(std));
    }

    #[test]
    fn a_set_equals_a_btree_set(steps in prop::collection::vec((any::<u8>(), 0..4), 0..60)) {
        let mut ours = SortedSet::new();
        let mut std = BTreeSet::new();
        for (item, step) in steps {
            let item = item % 24;
            match step {
                0 | 1 => prop_assert_eq!(ours.insert(item), std.insert(item)),
                2 => prop_assert_eq!(ours.remove(&item), std.remove(&item)),
                _ => prop_assert_eq!(ours.pop_first(), std.pop_first()),
            }
            prop_assert!(ours.iter().eq(&std), "{:?} is not {:?}", ours, std);
            prop_assert_eq!((ours.first(), ours.len(), ours.contains(&item)), (std.first(), std.len(), std.contains(&item)));
            prop_assert_eq!(format!("{ours:?}"), format!("{std:?}"));
        }
        prop_assert!(ours.into_iter().eq(std));
    }
}

#[test]
fn a_long_list_is_sorted_with_few_comparisons() {
    let comparisons = std::cell::Cell::new(0);
    let mut items: Vec<u32> = (0..1 << 14).rev().collect();
    sort_short(&mut items, |a, b| {
        comparisons.set(comparisons.get() + 1);
        a < b
    });
    assert!(
        items.is_sorted() && comparisons.get() <= 14 << 14,
        "{comparisons:?}"
    );
}

#[test]
fn removing_the_keys_in_their_order_takes_few_comparisons_each() {
    thread_local!(static COMPARISONS: std::cell::Cell<u32> = const { std::cell::Cell::new(0) });
    #[derive(PartialEq, Eq)]
    struct Counted(u32);
    impl Ord for Counted {
        fn cmp(&self, other: &Self) -> Ordering {
            COMPARISONS.set(COMPARISONS.get() + 1);
            self.0.cmp(&other.0)
        }
    }
    impl PartialOrd for Counted {
        fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
            Some(self.cmp(other))
        }
    }

    let mut set: SortedSet<Counted> = (0..1000).map(Counted).collect();
    COMPARISONS.set(0);
    assert!((0..1000).all(|key| set.remove(&Counted(key))));
    assert!(COMPARISONS.get() <= 2000, "{}", COMPARISONS.get());
}
