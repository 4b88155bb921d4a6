//! Cron entries as ActiveMQ reads them, in UTC: minute, hour, day of the month, month, and day of
//! the week from 0 for Sunday.

use tabmq_base::time::Instant;

const MINUTES_PER_DAY: u64 = 24 * 60;
/// The 29th of February falls on each day of the week within this many days.
const SEARCHED_DAYS: u64 = 40 * 366;

/// A cron expression, with a bit for each value of each field.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Cron([u64; 5]);

impl Cron {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let mut fields = text.split_ascii_whitespace();
        let mut sets = [0; 5];
        for (set, (least, most)) in
            sets.iter_mut()
                .zip([(0, 59), (0, 23), (1, 31), (1, 12), (0, 6)])
        {
            for part in fields.next()?.split(',') {
                *set |= values(part, least, most)?;
            }
        }
        fields.next().is_none().then_some(Self(sets))
    }

    /// The first whole minute after `now` that fits all fields.
    pub(crate) fn next(&self, now: Instant) -> Option<Instant> {
        // The fields are 0: minute, 1: hour, 2: date, 3: month, 4: weekday. Day 0 was a Thursday.
        let has = |field: usize, value: u64| self.0[field] >> value & 1 != 0;
        let first = now.0 / 60_000 + 1;
        let days = (first / MINUTES_PER_DAY..)
            .take(SEARCHED_DAYS as usize)
            .filter(|day| {
                let (month, date) = month_and_date(*day);
                has(2, date) && has(3, month) && has(4, (day + 4) % 7)
            });
        let mut minutes =
            days.flat_map(|day| (day * MINUTES_PER_DAY).max(first)..(day + 1) * MINUTES_PER_DAY);
        minutes
            .find(|minute| has(0, minute % 60) && has(1, minute / 60 % 24))
            .map(|minute| Instant(minute * 60_000))
    }
}

/// The bit set for `*`, `N` or `N-M`. A following `/STEP` keeps only the multiples of STEP.
fn values(part: &str, least: u64, most: u64) -> Option<u64> {
    let (range, step) = part.split_once('/').unwrap_or((part, "1"));
    let (from, to) = match range {
        "*" | "?" => (least, most),
        _ => {
            let (from, to) = range.split_once('-').unwrap_or((range, range));
            (from.parse().ok()?, to.parse().ok()?)
        }
    };
    let step = step
        .parse()
        .ok()
        .filter(|step| *step > 0 && least <= from && to <= most)?;
    let set = (from..=to)
        .filter(|value| value.is_multiple_of(step))
        .fold(0, |set, value| set | 1 << value);
    (set != 0).then_some(set)
}

/// The month and the day of the month, both from 1. `day` counts from the Unix epoch.
fn month_and_date(day: u64) -> (u64, u64) {
    // In cycles of 400 years that begin on a 1st of March, so that a leap day is the last of its
    // year.
    let in_cycle = (day + 719_468) % 146_097;
    let year = (in_cycle - in_cycle / 1460 + in_cycle / 36_524 - in_cycle / 146_096) / 365;
    let in_year = in_cycle - (365 * year + year / 4 - year / 100);
    let month = (5 * in_year + 2) / 153;
    ((month + 2) % 12 + 1, in_year - (153 * month + 2) / 5 + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_time_fits_all_fields() {
        // Tuesday, 2023-11-14 22:13:20.
        let now = Instant(1_700_000_000_000);
        for (entry, seconds) in [
            ("* * * * *", Some(1_700_000_040)),
            ("*/15 * * * *", Some(1_700_000_100)),
            ("5,10 8-9 ? * *", Some(1_700_035_500)),
            ("0 0 * * 0", Some(1_700_352_000)),
            ("0 0 1 1 *", Some(1_704_067_200)),
            ("0 0 29 2 *", Some(1_709_164_800)),
            ("0 0 30 2 *", None),
        ] {
            assert_eq!(
                Cron::parse(entry).unwrap().next(now).map(|at| at.0 / 1000),
                seconds,
                "{entry}"
            );
        }
        for wrong in [
            "",
            "* * * *",
            "* * * * * *",
            "60 * * * *",
            "*/0 * * * *",
            "5-1 * * * *",
            "* * 0 * *",
            "x * * * *",
        ] {
            assert!(Cron::parse(wrong).is_none(), "{wrong}");
        }
    }
}
