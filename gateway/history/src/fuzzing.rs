//! What the fuzz target `stored` needs of the private parsers.

use crate::audit::mentions::Changes;
use crate::audit::trail::{Block, Head};
use crate::database::deflate::deflate;
use crate::tables::traces;
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;

/// Reads `text` as the inflated content of a block of the audit trail, and of a block of traces.
pub fn read_blocks(text: &str) {
    let group = GroupId::mesh();
    let at = Timestamp(0);
    let head = Head {
        id: Some(1),
        first_seq: 1,
        last_seq: text.split_terminator('\n').count() as u64,
        first_index: 1,
        last_index: 1,
        min_at: at,
        max_at: at,
        min_decided: at,
        max_decided: at,
    };
    if let Ok(block) = Block::from_stored(&group, head, String::new(), String::new(), &deflate(text)) {
        Changes::default().add(1, block.records());
        let rows = block.rows().expect("a block has its rows");
        assert_eq!(rows.len() as u64, head.records());
        Block::pack(&mut Vec::new(), &group, &rows);
    }
    for row in traces::parse_block(text, group.as_str()).unwrap_or_default() {
        let _ = row.lines();
    }
}

/// Reads `bytes` as a chunk of kept readings, inflated or not, and as a minute of their tail.
pub fn read_readings(bytes: &[u8]) {
    use crate::readings::{Chunk, decode_minute};
    assert!(decode_minute(bytes).count() <= bytes.len());
    for chunk in Chunk::parse(bytes).into_iter().chain(Chunk::decode(bytes)) {
        assert_eq!(Chunk::decode(&chunk.encode()).ok(), Some(chunk));
    }
}
