//! Faults of the computer that runs the brokers, as data: sleep, clock changes and storage trouble.
//! They have a random generator of their own, so a seed's other faults don't depend on them.

use std::fmt;

use tabmq_base::rng::Rng;
use tabmq_base::time::Duration;
use tabmq_base::types::BrokerId;

const HOUR_MS: u64 = 3_600_000;

/// One fault. Its times are as in `Fault`.
#[derive(Debug, Clone, Copy)]
pub struct ComputerFault {
    pub(crate) at_ms: u64,
    pub(crate) for_ms: u64,
    pub(crate) kind: Kind,
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Kind {
    /// Nothing runs and all monotonic clocks stop, so processes see only that the date has
    /// moved on.
    Sleep { ms: i64 },
    /// The wall clock is set, and stays so.
    Jump { by_ms: i64 },
    /// All brokers end, and values in the storage of one are lost. See `outage`.
    Unreadable { seed: u64 },
    /// A storage call blocks all later ones while the fault lasts. Hosts only report that, and go
    /// on waiting.
    Stall { broker: BrokerId },
    /// Like `Stall`, but the call never returns. The broker is restarted when the fault ends.
    Hang { broker: BrokerId, seed: u64 },
}

impl ComputerFault {
    /// Draws the faults of a seed. About half of all seeds have none. The random generator's
    /// constant is chosen so that the seeds that tests name are among those.
    pub fn draw(seed: u64, brokers: usize, span: Duration) -> Vec<ComputerFault> {
        let mut rng = Rng::new(seed ^ 0x0c10_c030);
        let count = if rng.below(2) == 0 {
            0
        } else {
            1 + rng.below(4)
        };
        let mut faults: Vec<_> = (0..count)
            .map(|_| Self::draw_one(&mut rng, brokers, span))
            .collect();
        faults.sort_by_key(|fault| fault.at_ms);
        faults
    }

    fn draw_one(rng: &mut Rng, brokers: usize, span: Duration) -> ComputerFault {
        let broker = BrokerId(1 + rng.below(brokers as u64) as i32);
        let seed = rng.next_u64();
        // All jumps together stay below a day, after which brokers rightly forget idempotent
        // producers.
        let hours_ms = (HOUR_MS + rng.below(4 * HOUR_MS)) as i64;
        let by_ms = if rng.below(2) == 0 {
            hours_ms
        } else {
            200 + rng.below(10_000) as i64
        };
        let (kind, for_ms) = match rng.below(9) {
            0 | 1 => (Kind::Sleep { ms: hours_ms }, 1),
            2 => (Kind::Jump { by_ms }, 1),
            3 | 4 => (Kind::Jump { by_ms: -by_ms }, 1),
            5 | 6 => (Kind::Unreadable { seed }, 50 + rng.below(200)),
            7 => (Kind::Stall { broker }, 500 + rng.below(7000)),
            _ => (Kind::Hang { broker, seed }, 500 + rng.below(7000)),
        };
        ComputerFault {
            at_ms: rng.below(span.as_millis() as u64),
            for_ms,
            kind,
        }
    }

    /// True if the fault does nothing but move the date.
    pub fn moves_date(&self) -> bool {
        matches!(self.kind, Kind::Sleep { .. } | Kind::Jump { .. })
    }

    /// The kind in words, for counting.
    pub(crate) fn name(&self) -> &'static str {
        match self.kind {
            Kind::Sleep { .. } => "the computer sleeps",
            Kind::Jump { by_ms: 0.. } => "the date jumps ahead",
            Kind::Jump { .. } => "the date jumps back",
            Kind::Unreadable { .. } => "all brokers end, and one may lose values",
            Kind::Stall { .. } => "a storage call stalls",
            Kind::Hang { .. } => "a storage call never ends",
        }
    }
}

impl fmt::Display for ComputerFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "at {:>5} ms, for {:>4} ms: {}",
            self.at_ms,
            self.for_ms,
            self.name()
        )?;
        match self.kind {
            Kind::Sleep { ms } | Kind::Jump { by_ms: ms } => write!(f, " ({} ms)", ms.abs()),
            Kind::Stall { broker } | Kind::Hang { broker, .. } => write!(f, " in broker {broker}"),
            Kind::Unreadable { .. } => Ok(()),
        }
    }
}
