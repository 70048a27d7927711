//! Finds container images, and unpacks each once into a cache.
