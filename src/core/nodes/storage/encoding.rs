//! Values as stored bytes. postcard's errors print only the names of their variants, such as `Pop`, so they get texts here.

use super::{Bytes, StorageError};
use postcard::{DecodeError, DeserializerError, SerializerError};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::any::type_name;

/// # Panics
/// Panics if serde refuses the value, which is a mistake in its `Serialize`.
#[track_caller]
pub(crate) fn encode<T: Serialize + ?Sized>(value: &T) -> Bytes {
    // Most values fit, so that the buffer need not grow.
    let mut bytes = Vec::with_capacity(64);
    if let Err(error) = postcard::to_extend(value, &mut bytes) {
        panic!("a value of `{}` cannot be written to storage: {}", type_name::<T>(), why_not_written(&error));
    }
    bytes.into()
}

pub(super) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, StorageError> {
    postcard::from_bytes_exact(bytes).map_err(|error| {
        let why = why_not_read(&error);
        StorageError::Decode(format!("the stored bytes do not decode as `{}`: {why}", type_name::<T>()))
    })
}

fn why_not_written<P, F>(error: &SerializerError<P, F>) -> &str {
    match error {
        SerializerError::Custom(error) => error.message().unwrap_or_default(),
        // A vector takes all bytes, so no other error remains.
        _ => "a map or a sequence has no known length, as with serde's `flatten`",
    }
}

fn why_not_read<P, F>(error: &DeserializerError<P, F>) -> &str {
    match error {
        DeserializerError::Custom(error) => error.message().unwrap_or_default(),
        DeserializerError::Decode(DecodeError::Pop(_)) => "they are too few",
        DeserializerError::TrailingBytes => "they are too many",
        DeserializerError::UnsupportedDeserAny
        | DeserializerError::UnsupportedDeserIdent
        | DeserializerError::UnsupportedDeserIgnoredAny => {
            "the type needs a self-describing format; remove serde's `untagged`, `tag` or `flatten`"
        }
        _ => "they are invalid for this type",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::RefCell;
    use std::num::NonZeroU8;

    #[track_caller]
    fn assert_refused<T: DeserializeOwned>(bytes: &[u8], expected: &str) {
        let error = decode::<T>(bytes).err().expect("an error").to_string();
        assert!(error.contains(expected), "{error}");
    }

    #[test]
    fn an_error_names_the_type_and_the_cause() {
        assert_refused::<(u8, u8)>(&[1], "as `(u8, u8)`: they are too few");
        assert_refused::<u8>(&[1, 2], "as `u8`: they are too many");
        assert_refused::<bool>(&[2], "they are invalid");
        assert_refused::<NonZeroU8>(&[0], "expected a nonzero u8");
        assert_refused::<toml::Value>(&[1], "self-describing");
    }

    #[test]
    #[should_panic(expected = "cannot be written to storage: already mutably borrowed")]
    fn the_message_of_a_value_that_refuses_is_kept() {
        let cell = RefCell::new(1);
        let _borrowed = cell.borrow_mut();
        encode(&cell);
    }
}
