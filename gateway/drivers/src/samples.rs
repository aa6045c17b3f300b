//! What a device has sent, after its transport and encryption and before it gets a meaning. Each protocol redacts its samples, and reads
//! them with the code that reads the device.

use crate::redaction::{Keep, Redactor};
use crate::reports::Sample;
use crate::{modbus, onvif, osdp, sia, zkteco};
use spalla_shared::device::Profile;
use spalla_shared::device::convention::Parameters;
use spalla_shared::device::driver_spec::Protocol;
use spalla_shared::device::wiring::Wiring;
use spalla_shared::value::Value;

pub fn redact(protocol: Protocol, Sample { about, content }: &Sample, redactor: &mut Redactor) -> Value {
    match protocol {
        // No register of a profile is a credential, and the channel of OSDP has redacted its replies.
        Protocol::Modbus | Protocol::Osdp => content.clone(),
        Protocol::Sia => Value::from(sia::redact_sample(about, &content.to_text())),
        Protocol::Onvif | Protocol::Zkteco => redactor.value(content, Keep::KnownWordsAndNumbers),
    }
}

/// What the driver of the profile finds in a sample.
pub fn read(profile: &Profile, parameters: &Parameters, Sample { about, content }: &Sample) -> Result<Value, String> {
    let driver = profile.driver.as_ref().ok_or("the profile has no driver")?;
    let with_events = |(code, data): (String, Value)| {
        let events = driver.meaning(&code).names.into_iter().map(Value::String);
        Value::object([("data", data), ("means", Value::array(events.collect()))])
    };
    match driver.protocol {
        Protocol::Modbus => match Wiring::read(profile, parameters)? {
            Some(Wiring::Modbus(_, wiring)) => modbus::read_sample(&wiring.points, about, &bytes(content)),
            _ => None,
        },
        Protocol::Osdp => osdp::read_sample(&bytes(content)),
        Protocol::Sia => {
            sia::read_sample(about, &content.to_text()).map(|codes| Value::array(codes.into_iter().map(with_events).collect()))
        }
        Protocol::Onvif => Some(Value::array(onvif::read_sample(content).into_iter().map(with_events).collect())),
        Protocol::Zkteco => zkteco::read_sample(&content.to_text()).map(with_events),
    }
    .ok_or_else(|| "it is not understood".into())
}

fn bytes(content: &Value) -> Vec<u8> {
    hex::decode(&*content.to_text()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_leave_the_message_of_an_alarm_panel() {
        for (sent, expected) in [("Nri1^Vera^/CL7|AVogel", "Nri1^xxxx^/CL7|xxxxxx"), ("Vera 4711", "xxxx xxxx")] {
            assert_eq!(redact(Protocol::Sia, &Sample::new("SIA-DCS", sent), &mut Redactor::new(&Value::Null)), Value::from(expected));
        }
    }
}
