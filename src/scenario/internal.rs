//! The items that netsplit's other crates need. They can change in any version.

pub mod did_you_mean {
    pub use crate::did_you_mean::*;
}

pub mod executables {
    pub use crate::executables::*;
}

#[cfg(feature = "plot")]
pub mod failure {
    pub use crate::failure::*;
}

pub mod file {
    pub use crate::file::*;
}

pub mod following {
    pub use crate::following::*;
}

pub mod memory {
    pub use crate::memory::*;
}

pub mod models {
    pub use crate::models::*;
}

#[cfg(feature = "plot")]
pub mod page {
    pub use crate::page::*;
}

pub mod runner {
    pub use crate::runner::*;
}

pub mod short_forms {
    pub use crate::short_forms::*;
}

#[cfg(feature = "plot")]
pub mod stored {
    pub use crate::stored::*;
}

pub mod trust {
    pub use crate::trust::*;
}
