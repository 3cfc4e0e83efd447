#include "tools/cli/formats/json_shape.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "tools/cli/formats/collection_part.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

constexpr size_t kShapeFieldsMax = 16;
constexpr std::string_view kRecordFields[] = {"key", "key_b64", "value", "value_b64", "siblings"};
constexpr std::string_view kOptionalFields[] = {"expires_at_ms", "time_left_ms", "context"};

class ShapeFinder final : public nlohmann::json_sax<Json> {
 public:
  explicit ShapeFinder(JsonShape* shape) : shape_(shape) {}

  bool start_object(size_t) override { return ++depth_ <= kDocumentDepthMax; }
  bool start_array(size_t) override {
    shape_->is_list |= depth_ == 0;
    return ++depth_ <= kDocumentDepthMax;
  }
  bool end_object() override { return --depth_ != 1 || !shape_->is_list; }
  bool end_array() override { return end_object(); }
  bool key(std::string& name) override {
    in_value_ = in_object() && name == "value";
    if (in_object() && shape_->fields.size() < kShapeFieldsMax) shape_->fields.push_back(name);
    return true;
  }
  bool string(std::string& text) override {
    if (in_value_ && in_object()) shape_->value = std::move(text);
    return true;
  }
  bool null() override { return true; }
  bool boolean(bool) override { return true; }
  bool number_integer(int64_t) override { return true; }
  bool number_unsigned(uint64_t) override { return true; }
  bool number_float(double, const std::string&) override { return true; }
  bool binary(Json::binary_t&) override { return true; }
  bool parse_error(size_t, const std::string&, const Json::exception&) override { return false; }

 private:
  bool in_object() const { return depth_ == (shape_->is_list ? 2 : 1); }

  JsonShape* shape_;
  size_t depth_ = 0;
  bool in_value_ = false;
};

template <size_t kSize>
bool IsAmong(const std::string_view (&names)[kSize], std::string_view name) {
  return std::ranges::find(names, name) != std::end(names);
}

}  // namespace

bool JsonShape::Has(std::string_view field) const { return std::ranges::find(fields, field) != fields.end(); }

bool JsonShape::has_record_field() const {
  return std::ranges::any_of(
      fields, [](const std::string& name) { return IsAmong(kRecordFields, absl::AsciiStrToLower(name)); });
}

bool JsonShape::is_export_line() const {
  const auto known = [](const std::string& name) {
    return IsAmong(kRecordFields, name) || IsAmong(kOptionalFields, name);
  };
  if (!complete) return false;
  const bool has_members = Has("members_omitted") || std::ranges::any_of(fields, IsSectionName);
  if ((Has("key") || Has("key_b64")) && Has("type") && has_members) return true;
  return (Has("bucket") && Has("conflict")) || ((Has("key") || Has("key_b64")) && std::ranges::all_of(fields, known));
}

JsonShape ShapeOfJson(std::string_view text) {
  JsonShape shape;
  ShapeFinder finder(&shape);
  std::istringstream in{std::string(text.substr(0, kEntryBytesMax))};
  const bool parsed =
      Json::sax_parse(in, &finder, Json::input_format_t::json, /*strict=*/false, /*ignore_comments=*/true);
  shape.complete = parsed && !shape.is_list && in.tellg() > 0;
  if (shape.complete) shape.end = static_cast<size_t>(in.tellg());
  return shape;
}

}  // namespace henge::cli
