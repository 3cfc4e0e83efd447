#include "tools/cli/bundle/tar_gz.h"

#include <zlib.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <numeric>
#include <utility>

#include "absl/strings/str_format.h"
#include "core/base/check.h"

namespace henge::cli {
namespace {

constexpr size_t kBlockBytes = 512;

// The header of POSIX.1-1988; numbers stand in octal digits.
struct TarHeader {
  char name[100];
  char mode[8];
  char uid[8];
  char gid[8];
  char size[12];
  char mtime[12];
  char checksum[8];
  char type;
  char link[100];
  char magic[8];
  char owner[32];
  char group[32];
  char device[16];
  char prefix[155];
  char padding[12];
};
static_assert(sizeof(TarHeader) == kBlockBytes);

template <size_t kSize>
void SetText(char (&field)[kSize], const std::string& text) {
  HENGE_CHECK(text.size() <= kSize);
  std::copy(text.begin(), text.end(), field);
}

TarHeader HeaderOf(const std::string& name, size_t bytes, int64_t changed_at_s) {
  TarHeader header{};
  SetText(header.name, name);
  SetText(header.mode, "0000600");
  SetText(header.uid, "0000000");
  SetText(header.gid, "0000000");
  SetText(header.size, absl::StrFormat("%011o", bytes));
  SetText(header.mtime, absl::StrFormat("%011o", changed_at_s));
  SetText(header.checksum, "        ");  // counts as spaces in the sum
  header.type = '0';
  SetText(header.magic, std::string("ustar\0"
                                    "00",
                                    8));
  std::array<unsigned char, kBlockBytes> sum_of;
  std::memcpy(sum_of.data(), &header, sum_of.size());
  SetText(header.checksum,
          absl::StrFormat("%06o", std::accumulate(sum_of.begin(), sum_of.end(), 0U)) + std::string("\0 ", 2));
  return header;
}

}  // namespace

class TarGz::Compressor {
 public:
  Compressor() {
    constexpr int kGzip = 16 + MAX_WBITS;
    constexpr int kMemory = 8;
    HENGE_CHECK(deflateInit2(&stream_, Z_DEFAULT_COMPRESSION, Z_DEFLATED, kGzip, kMemory, Z_DEFAULT_STRATEGY) == Z_OK);
  }
  ~Compressor() { deflateEnd(&stream_); }
  Compressor(const Compressor&) = delete;
  Compressor& operator=(const Compressor&) = delete;

  void Write(std::string_view bytes, int flush = Z_NO_FLUSH) {
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
    stream_.avail_in = static_cast<uInt>(bytes.size());
    do {
      std::array<char, 16384> chunk;
      stream_.next_out = reinterpret_cast<Bytef*>(chunk.data());
      stream_.avail_out = static_cast<uInt>(chunk.size());
      HENGE_CHECK(deflate(&stream_, flush) != Z_STREAM_ERROR);
      out_.append(chunk.data(), chunk.size() - stream_.avail_out);
    } while (stream_.avail_out == 0);
  }
  std::string Take() { return std::move(out_); }

 private:
  z_stream stream_{};
  std::string out_;
};

TarGz::TarGz(int64_t changed_at_s) : changed_at_s_(changed_at_s), compressor_(std::make_unique<Compressor>()) {}

TarGz::~TarGz() = default;

void TarGz::Add(const std::string& name, std::string_view text) {
  HENGE_CHECK(name.size() < sizeof(TarHeader::name));
  const TarHeader header = HeaderOf(name, text.size(), changed_at_s_);
  compressor_->Write({reinterpret_cast<const char*>(&header), sizeof(header)});
  compressor_->Write(text);
  compressor_->Write(std::string((kBlockBytes - text.size() % kBlockBytes) % kBlockBytes, '\0'));
}

std::string TarGz::Finish() {
  compressor_->Write(std::string(2 * kBlockBytes, '\0'), Z_FINISH);
  return compressor_->Take();
}

}  // namespace henge::cli
