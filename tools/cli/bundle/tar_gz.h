// A compressed tar archive in memory (ustar and gzip), for a few small text files.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace henge::cli {

class TarGz {
 public:
  // All files get this time of their last change, in Unix time.
  explicit TarGz(int64_t changed_at_s);
  ~TarGz();
  TarGz(const TarGz&) = delete;
  TarGz& operator=(const TarGz&) = delete;

  // `name` may have folders in it, and at most 99 bytes. Only the owner may read the file.
  void Add(const std::string& name, std::string_view text);
  // Ends the archive, and returns it. Call it once, last.
  std::string Finish();

 private:
  class Compressor;

  const int64_t changed_at_s_;
  std::unique_ptr<Compressor> compressor_;
};

}  // namespace henge::cli
