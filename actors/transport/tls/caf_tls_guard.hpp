// Two faults of CAF 0.17's TLS module, made good from outside: an error on one connection ends others, and old versions
// of TLS are taken.
#pragma once

namespace burrow {

/// Linking against this is what counts: caf_tls_guard.cpp stands in front of five functions of OpenSSL for the whole
/// process. Idempotent, does nothing itself.
void guard_caf_tls();

} // namespace burrow
