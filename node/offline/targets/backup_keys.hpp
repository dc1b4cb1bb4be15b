// Encrypts the objects of backups with AES-256-GCM. The key file has the format of secret_key_file: the last key
// encrypts, and all of them decrypt.
#pragma once

#include "cluster/backup/target.hpp"

namespace burrow {

/// Error: config_invalid, which never quotes a key.
[[nodiscard]] result<std::shared_ptr<const backup::object_cipher>> read_backup_keys(const std::string& path);

} // namespace burrow
