//! The frames of DC-09, and their encryption.
//!
//! ```text
//! LF checksum length "SIA-DCS" 0001 R0 L0 #1234 [#1234|Nri1/BA7] _12:00:00,01-31-2027 CR      (without the spaces)
//! ```
//! With `*` before the format, all after `[` is padded at its beginning, encrypted with AES-CBC, and written in hexadecimal.

use crate::crc::crc16;
use aes::cipher::consts::U16;
use aes::cipher::{BlockCipherDecrypt, BlockCipherEncrypt, BlockModeDecrypt, BlockModeEncrypt, KeyInit, KeyIvInit};
use spalla_shared::time::Timestamp;

/// Three hexadecimal digits.
const MESSAGE_LEN_MAX: u16 = 0xfff;
/// With checksum, length and delimiters.
pub(super) const FRAME_LEN_MAX: usize = MESSAGE_LEN_MAX as usize + 10;
/// Sequence number, receiver, line and account.
const HEADER_LEN_MAX: usize = 4 + 7 + 7 + 17;
const BLOCK_LEN: usize = 16;

pub(super) struct Frame {
    /// `SIA-DCS`, `ADM-CID`, or `NULL` for a test of the link.
    pub kind: String,
    pub is_encrypted: bool,
    pub sequence: u16,
    /// In upper case.
    pub account: String,
    /// An answer repeats it.
    header: String,
    /// After `[`.
    rest: String,
    /// Some panels send the checksum as two bytes, and expect the same.
    has_binary_checksum: bool,
}

pub(super) struct Content {
    /// Without the account.
    pub data: String,
    pub time: Option<Timestamp>,
}

/// Removes the first intact frame, and whatever precedes it.
pub(super) fn take(received: &mut Vec<u8>) -> Option<Frame> {
    let starts = (0..received.len()).filter(|start| received[*start] == b'\n');
    let (frame, end) = starts.flat_map(|start| [(start + 1, 4), (start + 1, 2)]).find_map(|(start, checksum_len)| {
        let number = |digits: &[u8]| u16::from_str_radix(std::str::from_utf8(digits).ok()?, 16).ok();
        let (checksum, rest) = received[start..].split_at_checked(checksum_len)?;
        let (len, rest) = rest.split_at_checked(4)?;
        let (counted, after) = rest.split_at_checked(number(len).filter(|len| *len <= MESSAGE_LEN_MAX)?.into())?;
        // Eldes panels include the carriage return in length and checksum.
        let message = if after.starts_with(b"\r") { counted } else { counted.strip_suffix(b"\r")? };
        let checksum = if let [high, low] = checksum { u16::from_be_bytes([*high, *low]) } else { number(checksum)? };
        let frame = (checksum == crc16(0, counted)).then(|| Frame::read(&String::from_utf8_lossy(message), checksum_len == 2))??;
        Some((frame, start + checksum_len + 4 + message.len()))
    })?;
    received.drain(..=end);
    Some(frame)
}

pub(super) fn wrap(message: &[u8], has_binary_checksum: bool) -> Vec<u8> {
    let checksum = crc16(0, message);
    let checksum = if has_binary_checksum { checksum.to_be_bytes().to_vec() } else { format!("{checksum:04X}").into_bytes() };
    [b"\n", &checksum[..], format!("{:04X}", message.len()).as_bytes(), message, b"\r"].concat()
}

impl Frame {
    fn read(message: &str, has_binary_checksum: bool) -> Option<Self> {
        let (kind, rest) = message.strip_prefix('"')?.split_once('"')?;
        let (header, rest) = rest.split_once('[').filter(|(header, _)| header.len() <= HEADER_LEN_MAX)?;
        let in_data = || Some(rest.strip_prefix('#')?.split_once('|')?.0);
        Some(Self {
            kind: kind.trim_start_matches('*').into(),
            is_encrypted: kind.starts_with('*'),
            sequence: header.get(..4)?.parse().ok()?,
            account: header.split_once('#').map(|(_, account)| account).or_else(in_data).unwrap_or_default().to_ascii_uppercase(),
            header: header.into(),
            rest: rest.into(),
            has_binary_checksum,
        })
    }

    /// `None`: it is malformed, or has another key, which shows in a missing time.
    pub fn content(&self, key: Option<&[u8]>) -> Option<Content> {
        let text = match key {
            Some(key) => String::from_utf8_lossy(&crypt(key, hex::decode(&self.rest).ok()?, false)?).into_owned(),
            None => self.rest.clone(),
        };
        let time = text.rsplit_once("]_").and_then(|(_, time)| read_time(time));
        let (data, _) = text.split_once(']').filter(|_| key.is_none() || time.is_some())?;
        fn after_bar(text: &str) -> &str {
            text.split_once('|').map_or("", |(_, rest)| rest)
        }
        let data = if key.is_some() { after_bar(data) } else { data };
        Some(Content { data: if data.starts_with(['#', '|']) { after_bar(data) } else { data }.into(), time })
    }

    /// `ACK`, or `DUH` for what the receiver cannot handle.
    pub fn answer(&self, kind: &str, key: Option<&[u8]>, now: Timestamp) -> Vec<u8> {
        let encrypt = |key| {
            let text = format!("]_{}", write_time(now));
            let padding = (text.len()..2 * BLOCK_LEN).map(|_| rand::random_range(b'a'..=b'z'));
            crypt(key, padding.chain(text.bytes()).collect(), true)
        };
        let message = match key.and_then(encrypt) {
            Some(encrypted) => format!("\"*{kind}\"{}[{}", self.header, hex::encode_upper(encrypted)),
            None => format!("\"{kind}\"{}[]", self.header),
        };
        wrap(message.as_bytes(), self.has_binary_checksum)
    }

    /// The panel corrects its clock by this answer, and sends again.
    pub fn refusal(&self, now: Timestamp) -> Vec<u8> {
        wrap(format!("\"NAK\"0000R0L0A0[]_{}", write_time(now)).as_bytes(), self.has_binary_checksum)
    }
}

fn read_time(text: &str) -> Option<Timestamp> {
    let (time, date) = text.split_once(',')?;
    let (month_and_day, year) = date.rsplit_once('-')?;
    Timestamp::parse_rfc3339(&format!("{year}-{month_and_day}T{time}Z"))
}

fn write_time(time: Timestamp) -> String {
    let text = time.to_rfc3339();
    let [year, month_and_day, time] = [0..4, 5..10, 11..19].map(|part| text.get(part).unwrap_or_default());
    format!("{time},{month_and_day}-{year}")
}

fn crypt(key: &[u8], bytes: Vec<u8>, encrypts: bool) -> Option<Vec<u8>> {
    match key.len() {
        _ if !bytes.len().is_multiple_of(BLOCK_LEN) => None,
        16 => crypt_with::<aes::Aes128>(key, bytes, encrypts),
        24 => crypt_with::<aes::Aes192>(key, bytes, encrypts),
        _ => crypt_with::<aes::Aes256>(key, bytes, encrypts),
    }
}

fn crypt_with<C: BlockCipherEncrypt<BlockSize = U16> + BlockCipherDecrypt + KeyInit>(
    key: &[u8],
    mut bytes: Vec<u8>,
    encrypts: bool,
) -> Option<Vec<u8>> {
    let blocks = bytes.as_chunks_mut::<BLOCK_LEN>().0.iter_mut();
    if encrypts {
        let mut cipher = cbc::Encryptor::<C>::new_from_slices(key, &[0; BLOCK_LEN]).ok()?;
        blocks.for_each(|block| cipher.encrypt_block(block.into()));
    } else {
        let mut cipher = cbc::Decryptor::<C>::new_from_slices(key, &[0; BLOCK_LEN]).ok()?;
        blocks.for_each(|block| cipher.decrypt_block(block.into()));
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_carriage_return_may_count_as_part_of_the_message() {
        let mut stream = wrap(b"\"NULL\"0007L0#4711[]\r", false);
        stream.pop();
        assert!(take(&mut stream).is_some_and(|frame| frame.sequence == 7) && stream.is_empty());
    }

    #[test]
    fn the_dialects_of_panels_are_read_and_damaged_frames_are_not() {
        for (message, account, data) in [
            (r#""SIA-DCS"0007R1L000002#a1b2[#a1b2|Nri01/BA026]"#, "A1B2", "Nri01/BA026"),
            (r#""SIA-DCS"0007L[#4711|NBA2]"#, "4711", "NBA2"),
            (r#""SIA-DCS"0007L0#4711[#0000|Npi1/NL1][RHall]_16:39:25,08-25-2026"#, "4711", "Npi1/NL1"),
            (r#""ADM-CID"0007R1L1#4711[#4711|1130 00 007]711[] "#, "4711", "1130 00 007"),
            (r#""NULL"0007L#4711[]_15:39:38,06-07-2026"#, "4711", ""),
        ] {
            for is_binary in [false, true] {
                let frame = wrap(message.as_bytes(), is_binary);
                let mut stream = [b"\0\nnoise", &frame[..], &frame[..9]].concat();
                let read = take(&mut stream).unwrap();
                assert_eq!((read.sequence, &*read.account, &*read.content(None).unwrap().data), (7, account, data));
                assert!(take(&mut stream).is_none() && stream == frame[..9]);
                for at in 0..frame.len() {
                    let mut damaged = frame.clone();
                    damaged[at] ^= 1;
                    assert!(take(&mut damaged).is_none(), "{message} {at}");
                }
            }
        }
    }
}
