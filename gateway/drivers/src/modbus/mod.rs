//! Modbus TCP and RTU: the gateway polls the registers that profiles name, and writes each command once.
//!
//! ```text
//! unit: one address; polling, commands -> blocks: which registers to read together, and their values -> frame -> line
//! ```

mod blocks;
mod frame;
mod unit;

pub(crate) use unit::Unit;

use spalla_shared::device::wiring::Point;
use spalla_shared::value::Value;

/// The values in the data of the block that begins with the point `first`.
pub(crate) fn read_sample(points: &[Point], first: &str, data: &[u8]) -> Option<Value> {
    let block = blocks::plan(points).into_iter().find(|block| *block.points[0].name == *first)?;
    Some(Value::object(block.points.iter().map(|point| (point.name.clone(), block.value(point, data).unwrap_or_default()))))
}

/// For fuzzing: reads the bytes as the response to a request that the first of them describe.
pub fn read_anything(bytes: &[u8]) {
    use spalla_shared::device::driver_spec::Table;
    let [kind, count, received @ ..] = bytes else { return };
    let table = [Table::Coil, Table::Discrete, Table::Holding, Table::Input][usize::from(kind & 3)];
    let count = count % 64 + 1;
    let query = frame::Query::read(table, 0, count.into());
    if let Some(Ok(data)) = query.find_response(frame::Envelope { unit: 1, transaction: (kind & 4 != 0).then_some(1) }, received) {
        assert_eq!(data.len(), usize::from(if table.has_bits() { count.div_ceil(8) } else { count * 2 }));
    }
}
