//! The reserve of a folder (`space`): a file that is shortened when the disk is full.

use super::files::{FileId, Files};
use crate::space::{PARTS, Space};
use tabmq_base::rng::Rng;
use tabmq_log::io::IoError;

pub(crate) const PART_BYTES: u64 = if cfg!(test) { 1024 } else { 1024 * 1024 };

/// The state of a folder that opens with a reserve of `size` bytes. If the reserve is incomplete,
/// as in a new folder, this tries to fill it.
pub(crate) fn found(files: &mut dyn Files, size: u64) -> Space {
    match size / PART_BYTES {
        0 => restored(files, Space::AllSpent, 0),
        1 => restored(files, Space::HalfSpent, 0),
        _ => Space::Open,
    }
}

/// Sets the whole reserve aside, if one more part and `wanted_bytes` remain free after that.
/// Returns the new state.
pub(crate) fn restored(files: &mut dyn Files, space: Space, wanted_bytes: u64) -> Space {
    let from = size_in(space);
    let to = (PARTS as u64 + 1) * PART_BYTES;
    // Check the free space before writing: even a write that fails would briefly occupy the space
    // that other brokers have released for their own use.
    let fits = files.free_bytes() >= to - from + wanted_bytes && fill(files, from, to).is_ok();
    // With one part back, acknowledgements can be stored again, which may free the rest.
    let fits_part = |files: &mut dyn Files| {
        files.free_bytes() >= PART_BYTES + PART_BYTES / 16 && fill(files, 0, PART_BYTES).is_ok()
    };
    let space = match space {
        _ if fits => Space::Open,
        Space::AllSpent if fits_part(files) => Space::HalfSpent,
        _ => space,
    };
    shrink(files, space);
    space
}

/// Shortens the reserve's file to the size that it has in this state.
pub(crate) fn shrink(files: &mut dyn Files, space: Space) {
    // If it fails, so does the write that needs the space.
    let _ = files.truncate(FileId::RESERVE, size_in(space));
}

fn size_in(space: Space) -> u64 {
    match space {
        Space::Open | Space::Full => PARTS as u64 * PART_BYTES,
        Space::HalfSpent => PART_BYTES,
        Space::AllSpent => 0,
    }
}

/// Fills this range of the reserve's file with noise, which a file system can't compress.
fn fill(files: &mut dyn Files, from: u64, to: u64) -> Result<(), IoError> {
    let mut rng = Rng::new(from);
    let mut noise = vec![0; (to - from) as usize];
    for word in noise.as_chunks_mut().0 {
        *word = rng.next_u64().to_le_bytes();
    }
    files.write(FileId::RESERVE, from, &noise)
}
