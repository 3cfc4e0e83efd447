#include "tools/cli/formats/text_input.h"

#include <iconv.h>
#include <zlib.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <ios>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace henge::cli {
namespace {

using namespace std::string_view_literals;  // NOLINT(google-build-using-namespace): for literals with zero bytes

constexpr size_t kMarkBytes = 4;
constexpr size_t kInputChunkBytes = size_t{64} << 10;
constexpr std::string_view kGzipMark = "\x1f\x8b";
constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
// The first bytes of zstd, xz and gzip files. No text begins with them.
constexpr std::string_view kOtherPackers[] = {"\x28\xb5\x2f\xfd", "\xfd\x37zX", kGzipMark};

absl::Status CheckIsUnpacked(std::string_view head) {
  if (head.starts_with("PK\x03\x04") || head.starts_with("\xd0\xcf\x11\xe0")) {
    return absl::FailedPreconditionError("this is a workbook or a zip archive, not text: save it as CSV, or unpack it");
  }
  if (std::ranges::any_of(kOtherPackers, [head](std::string_view mark) { return head.starts_with(mark); })) {
    return absl::FailedPreconditionError("this is a compressed file, not text: decompress it, or save it as text");
  }
  if (head.starts_with("\xff\xfe\0\0"sv) || head.starts_with("\0\0\xfe\xff"sv)) {
    return absl::FailedPreconditionError("the text is in UTF-32: save it as UTF-8");
  }
  return absl::OkStatus();
}

// Returns "UTF-16LE" or "UTF-16BE" if `head` begins with that encoding's byte order mark, or with two ASCII characters
// in that encoding. Returns "" otherwise.
std::string Utf16Of(std::string_view head) {
  if (head.starts_with("\xff\xfe")) return "UTF-16LE";
  if (head.starts_with("\xfe\xff")) return "UTF-16BE";
  if (head.size() < kMarkBytes) return "";
  const auto zero = [head](size_t i) { return head[i] == '\0'; };
  if (zero(0) != zero(2) || zero(1) != zero(3) || zero(0) == zero(1)) return "";
  return zero(1) ? "UTF-16LE" : "UTF-16BE";
}

}  // namespace

// Decompresses gzip. Like the gzip program, it accepts several concatenated members.
class TextInput::Unpacker {
 public:
  Unpacker() { inflateInit2(&stream_, MAX_WBITS + 16); }  // Adding 16 makes zlib expect a gzip header.
  ~Unpacker() { inflateEnd(&stream_); }

  // Consumes bytes from `in`, and appends at most one decompressed chunk to `out`. Returns false if the data are
  // damaged.
  bool Unpack(std::string* in, std::string* out) {
    if (whole_ && !in->empty()) whole_ = inflateReset(&stream_) != Z_OK;
    if (whole_) return in->empty();
    const size_t before = out->size();
    out->resize(before + kInputChunkBytes);
    stream_.next_in = reinterpret_cast<Bytef*>(in->data());
    stream_.avail_in = static_cast<uInt>(in->size());
    stream_.next_out = reinterpret_cast<Bytef*>(out->data() + before);
    stream_.avail_out = kInputChunkBytes;
    const int result = inflate(&stream_, Z_SYNC_FLUSH);
    in->erase(0, in->size() - stream_.avail_in);
    out->resize(out->size() - stream_.avail_out);
    whole_ = result == Z_STREAM_END;
    return whole_ || result == Z_OK || result == Z_BUF_ERROR;
  }
  // Returns whether the input so far ends exactly at the end of a gzip member.
  bool whole() const { return whole_; }

 private:
  z_stream stream_{};
  bool whole_ = false;
};

class TextInput::Converter {
 public:
  explicit Converter(const std::string& encoding)
      : handle_(iconv_open("UTF-8", encoding.c_str())),
        unit_bytes_(absl::StartsWithIgnoreCase(encoding, "UTF-16") ? 2 : 1) {}
  ~Converter() {
    if (valid()) iconv_close(handle_);
  }
  bool valid() const { return reinterpret_cast<intptr_t>(handle_) != -1; }

  // Converts `in` to UTF-8 and appends it to `out`. An incomplete last character stays in `in`, unless this is the
  // `last` input.
  void Convert(std::string* in, bool last, std::string* out) {
    char* from = in->data();
    size_t left = in->size();
    while (left > 0) {
      char chunk[4096];
      char* to = chunk;
      size_t capacity = sizeof chunk;
      const int error = iconv(handle_, &from, &left, &to, &capacity) == static_cast<size_t>(-1) ? errno : 0;
      out->append(chunk, to);
      if (error == EINVAL && !last) break;
      if (error == 0 || error == E2BIG) continue;
      const size_t skipped = std::min(unit_bytes_, left);
      from += skipped;
      left -= skipped;
      out->push_back('\xff');
    }
    in->erase(0, in->size() - left);
  }

 private:
  iconv_t handle_;
  size_t unit_bytes_;
};

absl::Status CheckEncoding(const std::string& encoding) {
  // A name with a slash is refused below, because iconv reads options after a slash, such as one that drops characters.
  const iconv_t handle = iconv_open("UTF-8", encoding.c_str());  // NOLINT(misc-misplaced-const)
  const bool known = reinterpret_cast<intptr_t>(handle) != -1;
  if (known) iconv_close(handle);
  if (known && !absl::StrContains(encoding, '/')) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("'", encoding, "' is not an encoding: name one that 'iconv -l' lists, such as windows-1252"));
}

TextInput::TextInput(std::istream& in, std::string encoding) : in_(&in), encoding_(std::move(encoding)) {}
TextInput::TextInput(std::string_view text) : text_(text), begun_(true), ended_(true) {}
TextInput::~TextInput() = default;

bool TextInput::ReadRaw(std::string* out) {
  if (!status_.ok()) return false;
  const size_t before = out->size();
  try {
    std::streambuf& source = *in_->rdbuf();
    if (source.sgetc() == EOF) return false;
    const auto ready = std::clamp<std::streamsize>(source.in_avail(), 1, kInputChunkBytes);
    out->resize(before + static_cast<size_t>(ready));
    out->resize(before + static_cast<size_t>(source.sgetn(out->data() + before, ready)));
  } catch (const std::ios_base::failure& error) {  // The library throws this if a file can't be read.
    out->resize(before);
    status_ = absl::DataLossError(absl::StrCat("the input can't be read on: ", error.code().message()));
  }
  bytes_read_ += out->size() - before;
  return out->size() > before;
}

bool TextInput::ReadUnpacked(std::string* out) {
  if (unpacker_ == nullptr) return ReadRaw(out);
  const size_t before = out->size();
  while (status_.ok()) {
    if (!unpacker_->Unpack(&packed_, out)) {
      out->resize(before);
      status_ = absl::DataLossError("the gzip data are damaged: copy the file again");
    } else if (out->size() > before) {
      return true;
    } else if (packed_.empty() && !ReadRaw(&packed_)) {
      if (!unpacker_->whole()) status_.Update(absl::DataLossError("the gzip data are truncated: copy the file again"));
      break;
    }
  }
  return false;
}

void TextInput::Begin() {
  begun_ = true;
  // Reads enough bytes to recognize a byte order mark. It stops early at a newline, so that a very short line from a
  // pipe is served without waiting for the next line.
  const auto read_mark = [this] {
    while (encoded_.size() < kMarkBytes && !encoded_.ends_with('\n') && ReadUnpacked(&encoded_)) {
    }
  };
  read_mark();
  if (encoded_.starts_with(kGzipMark)) {
    unpacker_ = std::make_unique<Unpacker>();
    packed_ = std::exchange(encoded_, "");
    read_mark();
  }
  if (absl::Status unpacked = CheckIsUnpacked(encoded_); !unpacked.ok()) {
    status_ = std::move(unpacked);
    ended_ = true;
    return;
  }
  // A byte order mark overrides the encoding that the flag names.
  if (const std::string utf16 = Utf16Of(encoded_); !utf16.empty()) encoding_ = utf16;
  if (encoded_.starts_with(kUtf8Mark)) encoding_.clear();
  if (encoding_.empty()) {
    text_ = std::exchange(encoded_, "");
  } else {
    converter_ = std::make_unique<Converter>(encoding_);
    if (converter_->valid()) converter_->Convert(&encoded_, /*last=*/false, &text_);
    if (!converter_->valid()) status_ = CheckEncoding(encoding_);
    ended_ = !converter_->valid();
  }
  if (text_.starts_with(kUtf8Mark)) at_ = kUtf8Mark.size();
}

void TextInput::Fill(size_t bytes) {
  if (!begun_) Begin();
  if (ended_) return;
  text_.erase(0, std::exchange(at_, 0));
  while (text_.size() < bytes && !ended_) {
    ended_ = !ReadUnpacked(converter_ == nullptr ? &text_ : &encoded_);
    if (converter_ != nullptr) converter_->Convert(&encoded_, ended_, &text_);
  }
}

}  // namespace henge::cli
