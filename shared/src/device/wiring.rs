//! Where a device with a driver is connected: its parameters, read and checked. Deploys and drivers use the same reading.

use super::convention::{Parameter, Parameters};
use super::driver_spec::{DriverSpec, Protocol, RegisterRead, Setpoint, Table};
use super::event_admission::{EXIT_REQUESTED, PRESENTED};
use super::profile::{CommandClass, Profile};
use crate::id::NodeId;
use core::net::{IpAddr, Ipv6Addr};
use std::collections::BTreeMap;
use std::fmt;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// Name, title and default.
type Standard = (&'static str, &'static str, Option<&'static str>);

const PORT: Standard = ("port", "Serial port, or host and TCP port", None);
const BAUD: Standard = ("baud", "Baud rate", Some("9600"));
const GATEWAY: Standard = ("gateway", "Number of the gateway", Some("auto"));
const OSDP: [Standard; 9] = [
    PORT,
    ("address", "Address on the bus", Some("0")),
    BAUD,
    ("reader", "Number of the reader", Some("0")),
    ("output", "Output with the lock", Some("0")),
    ("contact_input", "Input with the door contact", Some("0")),
    ("exit_input", "Input with the exit button", Some("none")),
    ("input", "Number of the input", Some("0")),
    GATEWAY,
];
const MODBUS: [Standard; 7] = [
    PORT,
    ("address", "Address on the bus", Some("1")),
    BAUD,
    ("format", "Data bits, parity and stop bits", Some("8N1")),
    ("framing", "Framing", Some("auto")),
    ("response_ms", "Milliseconds to wait for an answer", Some("500")),
    GATEWAY,
];
const ONVIF: [Standard; 3] =
    [("host", "Address of the camera", None), ("certificate_sha256", "Fingerprint of its certificate", Some("none")), GATEWAY];
const SIA: [Standard; 4] = [
    ("account", "Account number", None),
    ("source", "IP address of the panel", None),
    ("encryption", "Encryption", Some("aes")),
    ("silence_s", "Seconds of silence until it counts as offline", Some("300")),
];
const ZKTECO: [Standard; 2] = [("serial", "Serial number", None), ("source", "IP address of the terminal", None)];
const ENCRYPTIONS: [(&str, bool); 2] = [("aes", true), ("none", false)];
const BAUD_RATES: [u32; 9] = [1_200, 2_400, 4_800, 9_600, 19_200, 38_400, 57_600, 115_200, 230_400];
/// Opening other devices can have effects: a watchdog restarts the machine.
const SERIAL_PORTS: [&str; 4] = ["/dev/tty", "/dev/serial", "/dev/rs485", "/dev/pts/"];

#[derive(Clone, Debug, PartialEq)]
pub enum Wiring {
    Osdp(BusPlace, OsdpWiring),
    Modbus(BusPlace, ModbusWiring),
    Onvif(OnvifWiring, Owner),
    Sia(SiaWiring),
    Zkteco { serial: String, source: IpAddr },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BusPlace {
    pub line: LineSettings,
    pub owner: Owner,
    pub address: u8,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LineSettings {
    pub port: Port,
    pub baud: u32,
    pub format: CharacterFormat,
    /// Modbus: frames have the header of Modbus TCP instead of a checksum.
    pub has_tcp_framing: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Port {
    Serial(Arc<str>),
    Network(Host),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Host {
    /// An IPv6 address is in brackets.
    pub name: Arc<str>,
    pub port: u16,
}

/// With 8 data bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CharacterFormat {
    NoParity,
    TwoStopBits,
    EvenParity,
    OddParity,
}

/// The one gateway of a site that connects a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    Gateway(NodeId),
    /// The one with the lowest number. The same serial port of another gateway is another bus, so none takes over.
    First,
    /// The leader of the site group.
    Leader,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OsdpWiring {
    pub reader: Option<u8>,
    pub output: Option<u8>,
    pub contact: Option<Input>,
    pub exit: Option<Input>,
    /// For the property `input`.
    pub input: Option<Input>,
}

impl OsdpWiring {
    pub fn inputs(&self) -> impl Iterator<Item = Input> {
        [self.contact, self.exit, self.input].into_iter().flatten()
    }

    /// A door's contact or exit button on the input of a fire would start one.
    fn shares_input_with(&self, other: &Self) -> bool {
        self.input.is_some_and(|own| other.inputs().any(|input| input.number == own.number))
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Input {
    pub number: u16,
    pub is_inverted: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ModbusWiring {
    pub points: Vec<Point>,
    pub writes: BTreeMap<Arc<str>, Write>,
    /// How long the device may take to begin its response.
    pub response_ms: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OnvifWiring {
    pub host: Host,
    pub is_https: bool,
    /// Of the only certificate that is trusted, in lower case. `None`: the authorities of the machine decide.
    pub certificate_sha256: Option<String>,
}

/// A value that is read, with the offset added to its register.
#[derive(Clone, Debug, PartialEq)]
pub struct Point {
    pub name: Arc<str>,
    pub read: RegisterRead,
    pub is_inverted: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Write {
    pub table: Table,
    pub register: u16,
    /// As on the wire.
    pub word: u16,
    /// Instead of `word`.
    pub setpoint: Option<Setpoint>,
    pub is_multiple: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SiaWiring {
    /// In upper case.
    pub account: String,
    pub source: IpAddr,
    pub is_encrypted: bool,
    pub silence_s: u32,
}

fn standard_parameters(protocol: Protocol) -> &'static [Standard] {
    match protocol {
        Protocol::Osdp => &OSDP,
        Protocol::Modbus => &MODBUS,
        Protocol::Onvif => &ONVIF,
        Protocol::Sia => &SIA,
        Protocol::Zkteco => &ZKTECO,
    }
}

pub(super) fn is_standard_parameter(protocol: Protocol, name: &str) -> bool {
    standard_parameters(protocol).iter().any(|(standard, ..)| *standard == name)
}

impl Profile {
    pub fn protocol(&self) -> Option<Protocol> {
        self.driver.as_ref().map(|driver| driver.protocol)
    }

    /// The parameters of its convention or its driver, in the order of a form.
    pub fn parameters(&self) -> Vec<(Arc<str>, Parameter)> {
        let Some(driver) = &self.driver else {
            return self.convention.iter().flat_map(|convention| convention.parameters.clone()).collect();
        };
        let is_needed = |(name, ..): &&Standard| match *name {
            "reader" => self.declares_event(PRESENTED),
            "output" => self.can_open() || self.has_property("lock"),
            "contact_input" => self.has_property("open"),
            "exit_input" => self.declares_event(EXIT_REQUESTED),
            "input" => self.has_property("input"),
            _ => true,
        };
        let declare = |&(name, title, default): &Standard| {
            let choices = if name == "encryption" { ENCRYPTIONS.map(|(word, _)| word.into()).into() } else { Vec::new() };
            (name.into(), Parameter { title: title.into(), default: default.map(Into::into), choices })
        };
        standard_parameters(driver.protocol).iter().filter(is_needed).map(declare).chain(driver.parameters.clone()).collect()
    }
}

impl Wiring {
    /// `None`: the profile has no driver. The error names the parameter, and what it can be.
    pub fn read(profile: &Profile, given: &Parameters) -> Result<Option<Self>, String> {
        let Some(driver) = &profile.driver else { return Ok(None) };
        let values = Values::new(profile, given)?;
        Ok(Some(match driver.protocol {
            Protocol::Osdp => Self::Osdp(values.place(Protocol::Osdp)?, values.osdp()?),
            Protocol::Modbus => Self::Modbus(values.place(Protocol::Modbus)?, values.modbus(profile, driver)?),
            Protocol::Onvif => Self::Onvif(values.onvif()?, values.owner(Owner::Leader)?),
            Protocol::Sia => Self::Sia(values.sia()?),
            Protocol::Zkteco => {
                let read = |text: &str| text.bytes().all(|letter| letter.is_ascii_alphanumeric()).then(|| text.to_owned());
                Self::Zkteco { serial: values.read("serial", "letters and digits", read)?, source: values.source()? }
            }
        }))
    }

    pub fn place(&self) -> Option<&BusPlace> {
        match self {
            Self::Osdp(place, _) | Self::Modbus(place, _) => Some(place),
            Self::Onvif(..) | Self::Sia(_) | Self::Zkteco { .. } => None,
        }
    }

    /// `None`: the device connects to any gateway of its site.
    pub fn owner(&self) -> Option<Owner> {
        if let Self::Onvif(_, owner) = self { Some(*owner) } else { self.place().map(|place| place.owner) }
    }

    /// Why two devices of one site cannot both be wired as they are. The text follows the id of the other one.
    pub fn conflict(&self, other: &Self) -> Option<&'static str> {
        if let (Self::Sia(own), Self::Sia(other)) = (self, other) {
            return (own.account == other.account && own.source == other.source).then_some("has the same `account` and `source`");
        }
        if let (Self::Zkteco { serial: own, .. }, Self::Zkteco { serial: other, .. }) = (self, other) {
            return (own == other).then_some("has the same `serial`");
        }
        let (here, there) = self.place().zip(other.place()).filter(|(here, there)| here.is_on_bus_of(there))?;
        let is_same = |own: Option<u8>, other: Option<u8>| own.is_some() && own == other;
        match (self, other) {
            (Self::Osdp(..), Self::Modbus(..)) | (Self::Modbus(..), Self::Osdp(..)) => Some("uses this `port` for another protocol"),
            _ if here.line != there.line => Some("uses this `port` with another `baud`, `format` or `framing`"),
            _ if here.owner != there.owner => Some("uses this `port` with another `gateway`, and a bus has one owner"),
            _ if here.address != there.address => None,
            (Self::Osdp(_, own), Self::Osdp(_, other)) if is_same(own.output, other.output) => Some("has the same `address` and `output`"),
            (Self::Osdp(_, own), Self::Osdp(_, other)) if is_same(own.reader, other.reader) => Some("has the same `address` and `reader`"),
            (Self::Osdp(_, own), Self::Osdp(_, other)) if own.shares_input_with(other) || other.shares_input_with(own) => {
                Some("uses the same input at this `address`")
            }
            (Self::Modbus(_, own), Self::Modbus(_, other)) => {
                let is_shared = |write: &Write| other.writes.values().any(|other| other.has_target_of(write));
                own.writes.values().any(is_shared).then_some("writes to the same register at this `address`")
            }
            _ => None,
        }
    }
}

impl BusPlace {
    fn is_on_bus_of(&self, other: &Self) -> bool {
        let is_elsewhere = matches!((self.owner, other.owner), (Owner::Gateway(own), Owner::Gateway(other)) if own != other);
        self.line.port == other.line.port && !(is_elsewhere && matches!(self.line.port, Port::Serial(_)))
    }
}

impl Write {
    fn has_target_of(&self, other: &Self) -> bool {
        let end = |write: &Self| u32::from(write.register) + u32::from(write.setpoint.map_or(1, |setpoint| setpoint.width()));
        self.table == other.table && u32::from(self.register) < end(other) && u32::from(other.register) < end(self)
    }
}

impl Host {
    fn read(text: &str) -> Option<Self> {
        let (name, port) = text.rsplit_once(':')?;
        let is_ipv6 = name.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).is_some_and(|inner| inner.parse::<Ipv6Addr>().is_ok());
        let is_name = !name.is_empty() && name.bytes().all(|letter| letter.is_ascii_alphanumeric() || b".-_".contains(&letter));
        let port = port.parse().ok().filter(|port| *port != 0 && (is_ipv6 || is_name))?;
        Some(Self { name: name.to_ascii_lowercase().into(), port })
    }
}

impl fmt::Display for Host {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(formatter, "{}:{}", self.name, self.port)
    }
}

impl fmt::Display for Port {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        match self {
            Self::Serial(path) => formatter.write_str(path),
            Self::Network(host) => host.fmt(formatter),
        }
    }
}

impl fmt::Display for BusPlace {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(formatter, "{} address {}", self.line.port, self.address)
    }
}

/// The parameters of a device, with the defaults of its profile.
struct Values(Parameters);

impl Values {
    fn new(profile: &Profile, given: &Parameters) -> Result<Self, String> {
        let declared = profile.parameters();
        let names: Vec<&str> = declared.iter().map(|(name, _)| &**name).collect();
        if let Some(unknown) = given.keys().find(|name| !names.contains(&&***name)) {
            return Err(format!("profile `{}` has no parameter `{unknown}`; it has: {}", profile.name, names.join(", ")));
        }
        let value = |(name, parameter): (Arc<str>, Parameter)| match given.get(&name).cloned().or(parameter.default) {
            Some(value) => Ok((name, value)),
            None => Err(format!("the parameter `{name}` is missing ({}); add it under `parameters`", parameter.title)),
        };
        declared.into_iter().map(value).collect::<Result<_, _>>().map(Self)
    }

    fn read<T>(&self, name: &str, expected: &str, read: impl FnOnce(&str) -> Option<T>) -> Result<T, String> {
        let text = self.0.get(name).map_or("", |text| &**text);
        read(text).ok_or_else(|| format!("the parameter `{name}` cannot be `{text}`; use {expected}"))
    }

    fn number<T: std::str::FromStr + PartialOrd + fmt::Display>(&self, name: &str, range: RangeInclusive<T>) -> Result<T, String> {
        let expected = format!("a number from {} to {}", range.start(), range.end());
        self.read(name, &expected, |text| text.parse().ok().filter(|number| range.contains(number)))
    }

    fn choice<T: Copy>(&self, name: &str, choices: &[(&str, T)]) -> Result<T, String> {
        let expected = choices.iter().map(|(word, _)| *word).collect::<Vec<_>>().join(" or ");
        self.read(name, &expected, |text| choices.iter().find(|(word, _)| word.eq_ignore_ascii_case(text)).map(|(_, value)| *value))
    }

    /// `None`: the profile has no such parameter, or it is optional and `none`.
    fn input(&self, name: &str, is_optional: bool) -> Result<Option<Input>, String> {
        if self.0.get(name).is_none_or(|text| is_optional && &**text == "none") {
            return Ok(None);
        }
        self.read(name, "a number from 0, or `not` and a number to invert the input", |text| {
            let inverted = text.strip_prefix("not ");
            Some(Some(Input { number: inverted.unwrap_or(text).parse().ok()?, is_inverted: inverted.is_some() }))
        })
    }

    fn owner(&self, automatic: Owner) -> Result<Owner, String> {
        self.read("gateway", "`auto`, or the number of a gateway of this site", |text| match text {
            "auto" => Some(automatic),
            number => number.parse().ok().map(|node| Owner::Gateway(NodeId(node))),
        })
    }

    fn place(&self, protocol: Protocol) -> Result<BusPlace, String> {
        use CharacterFormat::{EvenParity, NoParity, OddParity, TwoStopBits};
        let port = self.read("port", "a serial port such as /dev/ttyUSB0, or a host with its port such as 10.0.4.20:502", |text| {
            let is_serial = SERIAL_PORTS.iter().any(|known| text.starts_with(known)) && text != "/dev/tty" && !text.contains("..");
            if is_serial { Some(Port::Serial(text.into())) } else { Host::read(text).map(Port::Network) }
        })?;
        let is_network = matches!(port, Port::Network(_));
        let baud =
            self.read("baud", &format!("one of {BAUD_RATES:?}"), |text| text.parse().ok().filter(|baud| BAUD_RATES.contains(baud)))?;
        let (format, has_tcp_framing, addresses) = if protocol == Protocol::Modbus {
            let format = self.choice("format", &[("8N1", NoParity), ("8E1", EvenParity), ("8O1", OddParity), ("8N2", TwoStopBits)])?;
            let is_tcp = self.choice("framing", &[("auto", is_network), ("rtu", false)])?;
            // In RTU, 0 is the broadcast. Behind a converter nothing answers at 0, so such a device never gets a command.
            (format, is_tcp, u8::from(!is_tcp)..=255)
        } else {
            (NoParity, false, 0..=126)
        };
        let owner = self.owner(if is_network { Owner::Leader } else { Owner::First })?;
        Ok(BusPlace { line: LineSettings { port, baud, format, has_tcp_framing }, owner, address: self.number("address", addresses)? })
    }

    fn osdp(&self) -> Result<OsdpWiring, String> {
        let number = |name: &str| self.0.contains_key(name).then(|| self.number(name, 0..=63)).transpose();
        let (contact, exit) = (self.input("contact_input", false)?, self.input("exit_input", true)?);
        if contact.zip(exit).is_some_and(|(contact, exit)| contact.number == exit.number) {
            return Err("the parameter `exit_input` names the input of the door contact; use another input".into());
        }
        Ok(OsdpWiring { reader: number("reader")?, output: number("output")?, contact, exit, input: self.input("input", false)? })
    }

    fn modbus(&self, profile: &Profile, driver: &DriverSpec) -> Result<ModbusWiring, String> {
        let mut points = Vec::new();
        for (name, read) in &driver.reads {
            let offset = match &read.offset_by {
                Some(parameter) if read.is_binary() => self.input(parameter, !profile.has_property(name))?,
                Some(parameter) => Some(Input { number: self.number(parameter, 0..=u16::MAX)?, is_inverted: false }),
                None => Some(Input::default()),
            };
            let Some(Input { number, is_inverted }) = offset else { continue };
            let register = read.register.checked_add(number).filter(|first| first.checked_add(read.width() - 1).is_some());
            let register = register.ok_or_else(|| format!("`{name}` would be read beyond register 65535; use a lower number"))?;
            points.push(Point { name: name.clone(), read: RegisterRead { register, ..read.clone() }, is_inverted });
        }
        let bit = |point: &Point| (point.read.table, point.read.register, point.read.bit_mask);
        if let Some(exit) = points.iter().find(|point| &*point.name == EXIT_REQUESTED)
            && points.iter().any(|point| &*point.name == "open" && bit(point) == bit(exit))
        {
            return Err("the exit button has the input of the door contact; use another input".into());
        }
        let mut writes = BTreeMap::new();
        for (name, write) in &driver.writes {
            // On some modules, coil 255 stands for all relays.
            let width = write.setpoint.map_or(1, |setpoint| setpoint.width());
            let offsets = 0..=(u16::MAX - write.register).saturating_sub(width - 1).min(254);
            let offset = write.offset_by.as_ref().map_or(Ok(0), |parameter| self.number(parameter, offsets))?;
            let word = match (write.timer_unit_ms, write.table) {
                _ if write.setpoint.is_some() => Some(0),
                (Some(unit), _) => profile.command(name).and_then(|spec| spec.pulse_in(unit)),
                (None, Table::Coil) => write.value.map(|value| if value == 0 { 0 } else { 0xff00 }),
                (None, _) => write.value,
            };
            let word = word.ok_or_else(|| format!("the profile has no value for the command `{name}`"))?;
            writes.insert(
                name.clone(),
                Write {
                    table: write.table,
                    register: write.register + offset,
                    word,
                    setpoint: write.setpoint,
                    is_multiple: write.write_multiple,
                },
            );
        }
        let opens = |name: &str| profile.command(name).is_some_and(|spec| spec.class == CommandClass::Opening);
        for (opening, opens_with) in writes.iter().filter(|(name, _)| opens(name)) {
            let is_same = |write: &Write| write.has_target_of(opens_with) && (write.setpoint.is_some() || write.word == opens_with.word);
            if let Some((name, _)) = writes.iter().find(|(name, write)| !opens(name) && is_same(write)) {
                return Err(format!("`{name}` writes the same as `{opening}`, so it can open; write what closes"));
            }
        }
        Ok(ModbusWiring { points, writes, response_ms: self.number("response_ms", 50..=4_000)? })
    }

    fn onvif(&self) -> Result<OnvifWiring, String> {
        let (host, is_https) = self.read("host", "an address such as 10.0.4.30, 10.0.4.30:8000 or https://10.0.4.30", |text| {
            let secure = text.strip_prefix("https://");
            let address = secure.or(text.strip_prefix("http://")).unwrap_or(text).trim_end_matches('/');
            let port = if secure.is_some() { 443 } else { 80 };
            Some((Host::read(address).or_else(|| Host::read(&format!("{address}:{port}")))?, secure.is_some()))
        })?;
        let certificate_sha256 =
            self.read("certificate_sha256", "`none`, or the 64 hexadecimal digits of a SHA-256 fingerprint", |text| {
                let digits = text.replace([':', ' '], "").to_ascii_lowercase();
                let is_fingerprint = digits.len() == 64 && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
                if text == "none" { Some(None) } else { is_fingerprint.then_some(Some(digits)) }
            })?;
        if certificate_sha256.is_some() && !is_https {
            return Err("the parameter `certificate_sha256` has no effect without HTTPS; begin `host` with https://".into());
        }
        Ok(OnvifWiring { host, is_https, certificate_sha256 })
    }

    fn source(&self) -> Result<IpAddr, String> {
        Ok(self.read("source", "an IP address such as 10.0.4.40", |text| text.parse::<IpAddr>().ok())?.to_canonical())
    }

    fn sia(&self) -> Result<SiaWiring, String> {
        let is_account = |text: &str| (3..=16).contains(&text.len()) && text.bytes().all(|digit| digit.is_ascii_hexdigit());
        Ok(SiaWiring {
            account: self.read("account", "3 to 16 hexadecimal digits", |text| is_account(text).then(|| text.to_ascii_uppercase()))?,
            source: self.source()?,
            is_encrypted: self.choice("encryption", &ENCRYPTIONS)?,
            silence_s: self.number("silence_s", 5..=604_800)?,
        })
    }
}
