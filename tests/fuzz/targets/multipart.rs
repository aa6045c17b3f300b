#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| spalla_drivers::multipart::read_anything(data));
