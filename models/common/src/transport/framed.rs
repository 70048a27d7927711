//! Connects the messages, timers and processes of a protocol to the transport.

use super::Frame;

/// A message type with a variant for frames that carry packets of the type `P`. [`framed!`](crate::framed) implements it.
pub trait Framed<P>: Clone + From<Frame<P>> {
    /// Returns the frame that this message is.
    ///
    /// # Errors
    /// Returns a plain message unchanged.
    fn into_frame(self) -> Result<Frame<P>, Self>;

    /// Returns the answer of the operating system if this is a frame for a killed process.
    fn refuse(&self) -> Option<Self> {
        self.clone().into_frame().ok()?.refuse().map(Self::from)
    }
}

/// Implements [`Framed`] and `Debug` for a message type with the variant `Frame(Box<Frame<Self>>)`. Lists all other variants.
///
/// A derived `Debug` would begin with `Frame`, and metrics and pages tell messages apart by their first word. A variant after
/// `; transparent` holds a message of another protocol, and is printed as that message.
#[macro_export]
macro_rules! framed {
    ($message:ident: $($variant:ident $({ $($field:ident),* })? $(( $($item:ident),* ))?),* $(,)? $(; transparent $inner:ident)?) => {
        impl From<$crate::transport::Frame<$message>> for $message {
            fn from(frame: $crate::transport::Frame<$message>) -> Self {
                $message::Frame(Box::new(frame))
            }
        }

        impl $crate::transport::Framed<$message> for $message {
            fn into_frame(self) -> Result<$crate::transport::Frame<$message>, Self> {
                if let $message::Frame(frame) = self { Ok(*frame) } else { Err(self) }
            }
        }

        impl std::fmt::Debug for $message {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                match self {
                    $message::Frame(frame) => frame.fmt(f),
                    $($message::$inner(inner) => inner.fmt(f),)?
                    $($message::$variant $({ $($field),* })? $(( $($item),* ))? => {
                        $crate::framed!(@debug f $variant $({ $($field),* })? $(( $($item),* ))?)
                    })*
                }
            }
        }
    };
    (@debug $f:ident $variant:ident { $($field:ident),* }) => {
        $f.debug_struct(stringify!($variant))$(.field(stringify!($field), $field))*.finish()
    };
    (@debug $f:ident $variant:ident $(( $($item:ident),* ))?) => {
        $f.debug_tuple(stringify!($variant))$($(.field($item))*)?.finish()
    };
}

/// Implements `From<transport::Timer>` for a timer type with the variant `Transport(transport::Timer)`.
#[macro_export]
macro_rules! transport_timer {
    ($timer:ident) => {
        impl From<$crate::transport::Timer> for $timer {
            fn from(timer: $crate::transport::Timer) -> Self {
                $timer::Transport(timer)
            }
        }
    };
}

/// Defines `on_kill` and `refuse` in the `impl Process` of a process that has its [`Sockets`](crate::transport::Sockets) in this field: when it is
/// killed, its operating system closes its connections, and refuses new ones.
#[macro_export]
macro_rules! close_on_kill {
    ($sockets:ident) => {
        fn on_kill(&mut self, ctx: &mut netsplit::prelude::Context<Self>) {
            self.$sockets.abort(ctx);
        }

        fn refuse(message: &Self::Message) -> Option<Self::Message> {
            $crate::transport::Framed::refuse(message)
        }
    };
}
