//! Requests and their responses. The beginning and the length of a response follow from its request, so nothing else is taken for it.

use crate::crc::crc16;
use spalla_shared::device::driver_spec::Table;
use spalla_shared::device::wiring::Write;
use spalla_shared::value::Value;

pub(super) struct Query {
    pub request: Vec<u8>,
    /// What a response begins with.
    head: Vec<u8>,
    /// Bytes after that.
    pub data_len: usize,
}

#[derive(Clone, Copy)]
pub(super) struct Envelope {
    pub unit: u8,
    /// `None`: RTU.
    pub transaction: Option<u16>,
}

impl Envelope {
    pub fn wrap(self, content: &[u8]) -> Vec<u8> {
        let addressed = [&[self.unit], content].concat();
        match self.transaction {
            Some(number) => [&number.to_be_bytes()[..], &[0, 0], &(addressed.len() as u16).to_be_bytes(), &addressed].concat(),
            None => [&addressed[..], &crc16(0xffff, &addressed).to_le_bytes()].concat(),
        }
    }
}

impl Query {
    /// At most 125 registers.
    pub fn read(table: Table, first: u16, count: u16) -> Self {
        let function = match table {
            Table::Coil => 1,
            Table::Discrete => 2,
            Table::Holding => 3,
            Table::Input => 4,
        };
        let len = if table.has_bits() { count.div_ceil(8) } else { count * 2 };
        Self { request: fields(function, first, count), head: vec![function, len as u8], data_len: len.into() }
    }

    /// Fails if the arguments do not fit a setpoint.
    pub fn write(write: &Write, args: &Value) -> Result<Self, String> {
        let words = write.setpoint.map_or_else(|| Ok(vec![write.word]), |setpoint| setpoint.words_for(args))?;
        if let [word] = words[..]
            && !write.is_multiple
        {
            let request = fields(if write.table == Table::Coil { 5 } else { 6 }, write.register, word);
            return Ok(Self { head: request.clone(), request, data_len: 0 });
        }
        let head = fields(16, write.register, words.len() as u16);
        let data: Vec<u8> = words.iter().flat_map(|word| word.to_be_bytes()).collect();
        Ok(Self { request: [&head[..], &[data.len() as u8], &data].concat(), head, data_len: 0 })
    }

    /// The data of the response, or the code of its exception. `None`: it has not arrived.
    pub fn find_response(&self, envelope: Envelope, received: &[u8]) -> Option<Result<Vec<u8>, u8>> {
        let header_len = if envelope.transaction.is_some() { 7 } else { 1 };
        (0..received.len()).map(|start| &received[start..]).find_map(|frame| {
            let after = |head: &[u8], len: usize| {
                let content = frame.get(header_len..header_len + head.len() + len)?;
                content.strip_prefix(head).filter(|_| frame.starts_with(&envelope.wrap(content)))
            };
            let exception = || after(&[self.head[0] | 0x80], 1).map(|code| Err(code[0]));
            after(&self.head, self.data_len).map(|data| Ok(data.to_vec())).or_else(exception)
        })
    }
}

fn fields(function: u8, register: u16, word: u16) -> Vec<u8> {
    [&[function][..], &register.to_be_bytes(), &word.to_be_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    const RTU: Envelope = Envelope { unit: 1, transaction: None };

    #[test]
    fn a_pulse_is_the_frame_of_the_waveshare_manual() {
        let write = Write { table: Table::Coil, register: 512, word: 7, setpoint: None, is_multiple: false };
        let pulse = Query::write(&write, &Value::Null).unwrap();
        assert_eq!(hex::encode(RTU.wrap(&pulse.request)), "0105020000078db0");
        assert_eq!(pulse.find_response(RTU, &[0x01, 0x85, 0x03, 0x02, 0x91]), Some(Err(3)));
    }

    #[test]
    fn a_setpoint_of_two_registers_is_one_request() {
        let setpoint = serde_json::from_str(r#"{"lowest": 5, "highest": 30, "data_type": "float32", "word_order": "high-first"}"#).unwrap();
        let write = Write { table: Table::Holding, register: 1, word: 0, setpoint: Some(setpoint), is_multiple: false };
        let query = Query::write(&write, &Value::from_json(r#"{"value": 21.5}"#).unwrap()).unwrap();
        assert_eq!(hex::encode(&query.request), "10000100020441ac0000");
        assert_eq!(query.find_response(RTU, &RTU.wrap(&[16, 0, 1, 0, 2])), Some(Ok(Vec::new())));
        assert!(Query::write(&write, &Value::Null).is_err());
    }

    #[test]
    fn only_the_response_to_the_request_is_taken() {
        let (query, content, tcp) = (Query::read(Table::Holding, 0, 1), [3, 2, 0, 5], Envelope { transaction: Some(7), ..RTU });
        for envelope in [RTU, tcp] {
            let response = envelope.wrap(&content);
            assert_eq!(query.find_response(envelope, &[&[0, 1, 3], &response[..]].concat()), Some(Ok(vec![0, 5])));
            let others =
                [Envelope { unit: 2, ..envelope }, Envelope { transaction: Some(6), ..envelope }].map(|other| other.wrap(&content));
            for wrong in others.into_iter().chain([envelope.wrap(&[4, 2, 0, 5]), response[..response.len() - 1].to_vec()]) {
                assert_eq!(query.find_response(envelope, &wrong), None);
            }
        }
        for bit in 0..56 {
            let mut damaged = RTU.wrap(&content);
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(query.find_response(RTU, &damaged), None);
        }
    }
}
