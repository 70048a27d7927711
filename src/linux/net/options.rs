//! Socket options: the list of those that exist, and the values of one socket.

use libc::{
    IPPROTO_IP as IP, IPPROTO_IPV6 as IPV6, IPPROTO_TCP as TCP, SOL_NETLINK as NETLINK, SOL_SOCKET as SOCKET,
};
use netsplit::process::sorted::Map;

/// The level and the name of an option.
pub(crate) type Key = (i32, i32);

/// The values that an integer option takes.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Values {
    /// Reads as 0 or 1.
    Flag,
    Between(i32, i32),
    /// Reads as twice what was set, within limits.
    Buffer,
    /// At least 1, and at most half of the largest receive buffer.
    LowWater,
    /// Seconds, rounded up to a retransmission of the SYN-ACK.
    Backoff,
}

/// An option whose value is an integer.
#[derive(Debug)]
pub(crate) struct Known {
    pub(crate) key: Key,
    pub(crate) name: &'static str,
    pub(crate) default: i32,
    pub(crate) values: Values,
}

impl Known {
    /// Returns the value that reads back after `value` is set, unless that is invalid.
    pub(crate) fn normalize(&self, value: i32) -> Option<i32> {
        match self.values {
            Flag => Some(i32::from(value != 0)),
            Between(min, max) => (min..=max).contains(&value).then_some(value),
            Buffer => Some((2 * (value as u32).min(self.default as u32) as i32).max(4_608)),
            LowWater => Some((value as u32).clamp(1, 3 << 20) as i32),
            Backoff => {
                let times = std::iter::successors(Some(0), |time: &i32| Some(time + (time + 1).min(120)));
                times.take(256).reduce(|time, next| if time < value { next } else { time })
            }
        }
    }

    /// Returns whether this value would have an effect in Linux, but has none here.
    pub(crate) fn ignores(&self, value: i32) -> bool {
        value != self.default && NOT_SIMULATED.iter().any(|known| known.key == self.key)
    }
}

macro_rules! options {
    ($($level:ident $name:ident = $default:expr, $values:expr;)*) => {
        &[$(Known { key: ($level, libc::$name), name: stringify!($name), default: $default, values: $values }),*]
    };
}

use Values::{Backoff, Between, Buffer, Flag, LowWater};
const ANY: Values = Between(i32::MIN, i32::MAX);
const NATURAL: Values = Between(0, i32::MAX);

pub(crate) const SIMULATED: &[Known] = options! {
    SOCKET SO_REUSEADDR = 0, Flag;
    SOCKET SO_REUSEPORT = 0, Flag;
    SOCKET SO_KEEPALIVE = 0, Flag;
    SOCKET SO_BROADCAST = 0, Flag;
    SOCKET SO_PASSCRED = 0, Flag;
    SOCKET SO_SNDBUF = 212_992, Buffer;
    SOCKET SO_RCVBUF = 212_992, Buffer;
    SOCKET SO_RCVLOWAT = 1, LowWater;
    TCP TCP_NODELAY = 0, Flag;
    TCP TCP_CORK = 0, Flag;
    TCP TCP_QUICKACK = 1, Flag;
    TCP TCP_DEFER_ACCEPT = 0, Backoff;
    TCP TCP_NOTSENT_LOWAT = 0, ANY;
    TCP TCP_KEEPIDLE = 7_200, Between(1, 32_767);
    TCP TCP_KEEPINTVL = 75, Between(1, 32_767);
    TCP TCP_KEEPCNT = 9, Between(1, 127);
    TCP TCP_SYNCNT = 6, Between(1, 127);
    TCP TCP_USER_TIMEOUT = 0, NATURAL;
    IP IP_PKTINFO = 0, Flag;
    IP IP_MULTICAST_LOOP = 1, Flag;
    IP IP_MULTICAST_TTL = 1, Between(-1, 255);
    IP IP_FREEBIND = 0, Flag;
    IPV6 IPV6_V6ONLY = 0, Flag;
    IPV6 IPV6_RECVPKTINFO = 0, Flag;
};

/// These only read back as they were set, and the run reports that.
pub(crate) const NOT_SIMULATED: &[Known] = options! {
    TCP TCP_MAXSEG = 1_448, Between(0, 32_767);
    TCP TCP_LINGER2 = 60, ANY;
    TCP TCP_WINDOW_CLAMP = 0, ANY;
    IP IP_MULTICAST_IF = 0, ANY;
    IP IP_MULTICAST_ALL = 1, Flag;
    IP IP_MTU_DISCOVER = 1, Between(0, 5);
};

/// These only read back, too. They concern routers and IPv6 between nodes, which do not exist, or features that are reported when a
/// program uses them: urgent data, Fast Open and the error queue.
pub(crate) const WITHOUT_EFFECT: &[Known] = options! {
    SOCKET SO_OOBINLINE = 0, Flag;
    SOCKET SO_DONTROUTE = 0, Flag;
    SOCKET SO_PRIORITY = 0, ANY;
    TCP TCP_FASTOPEN = 0, NATURAL;
    IP IP_TOS = 0, ANY;
    IP IP_TTL = 64, Between(-1, 255);
    IP IP_RECVERR = 0, Flag;
    IP IP_BIND_ADDRESS_NO_PORT = 0, Flag;
    IPV6 IPV6_TCLASS = 0, Between(-1, 255);
    IPV6 IPV6_UNICAST_HOPS = 64, Between(-1, 255);
    IPV6 IPV6_MULTICAST_HOPS = 1, Between(-1, 255);
    IPV6 IPV6_MULTICAST_LOOP = 1, Flag;
    IPV6 IPV6_MULTICAST_ALL = 1, Flag;
    IPV6 IPV6_MTU = 1_500, NATURAL;
    IPV6 IPV6_MTU_DISCOVER = 1, Between(0, 5);
    IPV6 IPV6_RECVERR = 0, Flag;
    NETLINK NETLINK_EXT_ACK = 0, Flag;
    NETLINK NETLINK_GET_STRICT_CHK = 0, Flag;
    NETLINK NETLINK_NO_ENOBUFS = 0, Flag;
};

pub(crate) fn find(key: Key) -> Option<&'static Known> {
    SIMULATED.iter().chain(NOT_SIMULATED).chain(WITHOUT_EFFECT).find(|known| known.key == key)
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Options {
    values: Map<Key, i32>,
    /// `SO_RCVTIMEO` and `SO_SNDTIMEO`, in nanoseconds.
    pub(crate) receive_timeout: Option<u64>,
    pub(crate) send_timeout: Option<u64>,
    /// `SO_LINGER`: whether it is on, and the seconds.
    pub(crate) linger: (bool, i32),
    /// Turns off Nagle's algorithm and delayed ACKs, for async nodes, which cannot set options.
    pub(super) never_delays: bool,
}

impl Options {
    pub(crate) fn get(&self, key: Key) -> i32 {
        self.explicit(key).unwrap_or_else(|| find(key).expect("the option is listed").default)
    }

    /// Returns the value of an option if the program has set it.
    pub(crate) fn explicit(&self, key: Key) -> Option<i32> {
        self.values.get(&key).copied()
    }

    pub(crate) fn is_on(&self, key: Key) -> bool {
        self.get(key) != 0
    }

    pub(crate) fn wants_error_queue(&self) -> bool {
        self.is_on((IP, libc::IP_RECVERR)) || self.is_on((IPV6, libc::IPV6_RECVERR))
    }

    pub(crate) fn set(&mut self, key: Key, value: i32) {
        self.values.insert(key, value);
    }
}
