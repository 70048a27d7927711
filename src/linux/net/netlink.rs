//! The interfaces of a node, and the `NETLINK_ROUTE` requests that list them (rtnetlink(7)).

use crate::arch::layout::{Pod, bytes};
use crate::errno::{ENODEV, EOPNOTSUPP, Errno};
use libc::{AF_INET, RT_TABLE_MAIN, RTN_UNICAST, RTPROT_BOOT};
use std::net::{Ipv4Addr, Ipv6Addr};

const HEADER: usize = 16;

pub(crate) struct Interface {
    pub(crate) index: i32,
    pub(crate) name: &'static str,
    pub(crate) flags: i32,
    /// An `ARPHRD_*`.
    pub(crate) hardware: u16,
    pub(crate) mac: [u8; 6],
    pub(crate) mtu: i32,
    pub(crate) address: Ipv4Addr,
    pub(crate) prefix: u8,
}

impl Interface {
    pub(crate) fn netmask(&self) -> Ipv4Addr {
        Ipv4Addr::from(!0 << (32 - self.prefix))
    }

    /// Returns the address through which the node routes everything. Nothing answers there.
    pub(crate) fn gateway(&self) -> Ipv4Addr {
        self.address & self.netmask() | Ipv4Addr::new(0, 0, 255, 254)
    }

    pub(crate) fn broadcast(&self) -> Option<Ipv4Addr> {
        (self.flags & libc::IFF_BROADCAST != 0).then(|| self.address | !self.netmask())
    }
}

pub(crate) fn mac(address: Ipv4Addr) -> [u8; 6] {
    let [a, b, c, d] = address.octets();
    [0x02, 0x42, a, b, c, d]
}

/// Returns `lo` and `eth0`.
pub(crate) fn interfaces(address: Ipv4Addr) -> [Interface; 2] {
    let up = libc::IFF_UP | libc::IFF_RUNNING | libc::IFF_LOWER_UP;
    [
        Interface {
            index: 1,
            name: "lo",
            flags: up | libc::IFF_LOOPBACK,
            hardware: libc::ARPHRD_LOOPBACK,
            mac: [0; 6],
            mtu: 65_536,
            address: Ipv4Addr::LOCALHOST,
            prefix: 8,
        },
        Interface {
            index: 2,
            name: "eth0",
            flags: up | libc::IFF_BROADCAST | libc::IFF_MULTICAST,
            hardware: libc::ARPHRD_ETHER,
            mac: mac(address),
            mtu: 1_500,
            address,
            prefix: 16,
        },
    ]
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let mut attribute = [&bytes![4 + value.len() as u16, kind], value].concat();
    attribute.resize(attribute.len().next_multiple_of(4), 0);
    attribute
}

fn link(interface: &Interface) -> Vec<u8> {
    let is_loopback = interface.flags & libc::IFF_LOOPBACK != 0;
    [
        bytes![0_u16, interface.hardware, interface.index, interface.flags, 0_u32],
        attribute(libc::IFLA_IFNAME, &[interface.name.as_bytes(), &[0]].concat()),
        attribute(libc::IFLA_MTU, &bytes![interface.mtu]),
        attribute(libc::IFLA_TXQLEN, &bytes![1_000_u32]),
        attribute(libc::IFLA_OPERSTATE, &[if is_loopback { 0 } else { 6 }]),
        attribute(libc::IFLA_ADDRESS, &interface.mac),
        attribute(libc::IFLA_BROADCAST, &[if is_loopback { 0 } else { 0xff }; 6]),
    ]
    .concat()
}

fn addresses(interfaces: &[Interface; 2]) -> Vec<Vec<u8>> {
    let permanent = libc::IFA_F_PERMANENT as u8;
    let v4 = interfaces.iter().map(|interface| {
        let scope =
            if interface.address.is_loopback() { libc::RT_SCOPE_HOST } else { libc::RT_SCOPE_UNIVERSE };
        [
            bytes![AF_INET as u8, interface.prefix, permanent, scope, interface.index],
            attribute(libc::IFA_ADDRESS, &interface.address.octets()),
            attribute(libc::IFA_LOCAL, &interface.address.octets()),
            interface
                .broadcast()
                .map_or(Vec::new(), |address| attribute(libc::IFA_BROADCAST, &address.octets())),
            attribute(libc::IFA_LABEL, &[interface.name.as_bytes(), &[0]].concat()),
        ]
        .concat()
    });
    let v6 = [
        bytes![libc::AF_INET6 as u8, 128_u8, permanent, libc::RT_SCOPE_HOST, interfaces[0].index],
        attribute(libc::IFA_ADDRESS, &Ipv6Addr::LOCALHOST.octets()),
    ];
    v4.chain([v6.concat()]).collect()
}

fn routes(eth0: &Interface) -> Vec<Vec<u8>> {
    let route = |prefix: u8, scope: u8, target: Vec<u8>| {
        let header = [AF_INET as u8, prefix, 0, 0, RT_TABLE_MAIN, RTPROT_BOOT, scope, RTN_UNICAST];
        let source = attribute(libc::RTA_PREFSRC, &eth0.address.octets());
        [&header[..], &[0; 4], &target, &source, &attribute(libc::RTA_OIF, &bytes![eth0.index])].concat()
    };
    let subnet = eth0.address & eth0.netmask();
    vec![
        route(0, libc::RT_SCOPE_UNIVERSE, attribute(libc::RTA_GATEWAY, &eth0.gateway().octets())),
        route(eth0.prefix, libc::RT_SCOPE_LINK, attribute(libc::RTA_DST, &subnet.octets())),
    ]
}

/// Returns the datagrams that answer `request` from the socket `port`, and the type of the request if it is not simulated.
pub(crate) fn answer(request: &[u8], port: u32, address: Ipv4Addr) -> (Vec<Vec<u8>>, Option<u16>) {
    let field = |at: usize| request.get(at..).unwrap_or_default();
    let (kind, flags, seq) =
        (u16::from_bytes(field(4)), i32::from(u16::from_bytes(field(6))), u32::from_bytes(field(8)));
    let is_dump = flags & libc::NLM_F_DUMP == libc::NLM_F_DUMP;
    let message = |kind: u16, flags: i32, body: &[u8]| {
        [&bytes![(HEADER + body.len()) as u32, kind, flags as u16, seq, port], body].concat()
    };
    let status = |Errno(error)| {
        let body = [&bytes![-error], &<[u8; HEADER]>::from_bytes(request)[..]].concat();
        message(libc::NLMSG_ERROR as u16, 0, &body)
    };
    let interfaces = interfaces(address);
    let mut bodies = match (kind, is_dump) {
        (libc::RTM_GETLINK, true) => interfaces.iter().map(link).collect(),
        (libc::RTM_GETLINK, false) => {
            let has_name =
                |name: &str| field(HEADER + 16).windows(name.len()).any(|part| part == name.as_bytes());
            let is_asked =
                |one: &&Interface| one.index == i32::from_bytes(field(HEADER + 4)) || has_name(one.name);
            let found = interfaces.iter().find(is_asked);
            let reply = found.map_or(status(ENODEV), |found| message(libc::RTM_NEWLINK, 0, &link(found)));
            return (vec![reply], None);
        }
        (libc::RTM_GETADDR, true) => addresses(&interfaces),
        (libc::RTM_GETROUTE, true) => routes(&interfaces[1]),
        _ => return (vec![status(EOPNOTSUPP)], Some(kind)),
    };
    let family = u8::from_bytes(field(HEADER));
    bodies.retain(|body: &Vec<u8>| kind == libc::RTM_GETLINK || family == 0 || body[0] == family);
    // Each `RTM_NEW*` is two less than its `RTM_GET*`.
    let parts: Vec<u8> = bodies.iter().flat_map(|body| message(kind - 2, libc::NLM_F_MULTI, body)).collect();
    let done = message(libc::NLMSG_DONE as u16, libc::NLM_F_MULTI, &[0; 4]);
    ([parts, done].into_iter().filter(|datagram| !datagram.is_empty()).collect(), None)
}
