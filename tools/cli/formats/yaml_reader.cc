// Reads the records of one YAML document, with anchors and merge keys. Scalars keep their spelling, so "no" and "1.10"
// stay unchanged.
#include <yaml.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "tools/cli/formats/document.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

// Bounds the values that all aliases together expand to. Without a limit, a few lines could stand for billions of keys.
constexpr size_t kAliasedValuesMax = 5 * kEntryValuesMax;
constexpr std::string_view kPlainTags[] = {"",
                                           "!",
                                           YAML_STR_TAG,
                                           YAML_INT_TAG,
                                           YAML_FLOAT_TAG,
                                           YAML_BOOL_TAG,
                                           YAML_NULL_TAG,
                                           YAML_TIMESTAMP_TAG,
                                           YAML_SEQ_TAG,
                                           YAML_MAP_TAG};

std::string YamlText(const yaml_char_t* text) { return text == nullptr ? "" : reinterpret_cast<const char*>(text); }

DocumentValue ScalarOf(const yaml_event_t& event) {
  const auto& scalar = event.data.scalar;
  DocumentValue value{.kind = DocumentValue::Kind::kText,
                      .text = std::string(reinterpret_cast<const char*>(scalar.value), scalar.length)};
  if (scalar.style != YAML_PLAIN_SCALAR_STYLE || YamlText(scalar.tag) == YAML_STR_TAG) return value;
  const std::string& text = value.text;
  if (text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL") {
    value.kind = DocumentValue::Kind::kNull;
  } else if (Json::accept(text)) {
    value.kind = DocumentValue::Kind::kLiteral;
  }
  return value;
}

// Resolves the merge keys of `object`. Each member "<<" is replaced by those members of the merged objects that
// `object` lacks.
void ResolveMerges(DocumentValue* object) {
  std::vector<DocumentValue> own, sources;
  std::set<std::string> names;
  for (DocumentValue& member : object->items) {
    if (member.name != "<<" || member.is_scalar()) {
      names.insert(member.name);
      own.push_back(std::move(member));
    } else if (member.kind == DocumentValue::Kind::kList) {
      std::ranges::move(member.items, std::back_inserter(sources));
    } else {
      sources.push_back(std::move(member));
    }
  }
  for (DocumentValue& source : sources) {
    for (DocumentValue& member : source.items) {
      if (names.insert(member.name).second) own.push_back(std::move(member));
    }
  }
  object->items = std::move(own);
}

class YamlReader {
 public:
  explicit YamlReader(const Reading& reading) : input_(reading.input), document_(reading) {
    yaml_parser_initialize(&parser_);
    yaml_parser_set_encoding(&parser_, YAML_UTF8_ENCODING);
    yaml_parser_set_input(&parser_, Supply, this);
  }
  ~YamlReader() { yaml_parser_delete(&parser_); }
  YamlReader(const YamlReader&) = delete;
  YamlReader& operator=(const YamlReader&) = delete;

  absl::Status Read() {
    for (;;) {
      yaml_event_t event;
      token_bytes_ = 0;
      if (yaml_parser_parse(&parser_, &event) == 0) return ParserError();
      const absl::Cleanup release = [&event] { yaml_event_delete(&event); };
      if (event.type == YAML_STREAM_END_EVENT) return input_.status();
      line_ = event.start_mark.line + 1;
      HENGE_RETURN_IF_ERROR(Take(event));
    }
  }

 private:
  // Feeds input to libyaml. The parser keeps a whole token in memory, so this fails once a token is too long.
  static int Supply(void* self, unsigned char* buffer, size_t capacity, size_t* got) {
    auto& reader = *static_cast<YamlReader*>(self);
    const std::string_view ready = reader.input_.Peek().substr(0, capacity);
    std::ranges::copy(ready, buffer);
    reader.input_.Consume(ready.size());
    reader.token_bytes_ += * got = ready.size();
    return reader.token_bytes_ <= kEntryBytesMax && (*got > 0 || reader.input_.status().ok()) ? 1 : 0;
  }

  absl::Status ParserError() const {
    if (token_bytes_ > kEntryBytesMax) {
      return StopAtLine(line_,
                        absl::StrCat("a value is longer than ", kEntryBytesMax >> 20, " MiB, which is the limit"));
    }
    HENGE_RETURN_IF_ERROR(input_.status());
    const std::string problem = parser_.problem == nullptr ? "out of memory" : parser_.problem;
    if (parser_.error != YAML_READER_ERROR) {
      return StopAtLine(parser_.problem_mark.line + 1,
                        absl::StrCat("it is not valid YAML (", problem, "): correct the file"));
    }
    return absl::FailedPreconditionError(absl::StrCat("byte ", parser_.problem_offset + 1, ": ",
                                                      absl::StrContains(problem, "control") ? problem : kNotUtf8));
  }

  absl::Status Take(const yaml_event_t& event) {
    const auto& data = event.data;
    switch (event.type) {
      case YAML_SCALAR_EVENT:
        HENGE_RETURN_IF_ERROR(CheckTag(data.scalar.tag));
        return Add(ScalarOf(event), YamlText(data.scalar.anchor));
      case YAML_ALIAS_EVENT:
        return AddAlias(YamlText(data.alias.anchor));
      case YAML_SEQUENCE_START_EVENT:
        return Open(DocumentValue::Kind::kList, data.sequence_start.anchor, data.sequence_start.tag);
      case YAML_MAPPING_START_EVENT:
        return Open(DocumentValue::Kind::kObject, data.mapping_start.anchor, data.mapping_start.tag);
      case YAML_SEQUENCE_END_EVENT:
      case YAML_MAPPING_END_EVENT:
        return Close();
      default:
        return absl::OkStatus();
    }
  }

  absl::Status CheckTag(const yaml_char_t* tag) const {
    if (std::ranges::find(kPlainTags, YamlText(tag)) != std::end(kPlainTags)) return absl::OkStatus();
    return StopAtLine(line_, absl::StrCat("the tag ", Cited(YamlText(tag)), " gives the value a meaning that only its ",
                                          "program knows: write the value itself"));
  }

  absl::Status Open(DocumentValue::Kind kind, const yaml_char_t* anchor, const yaml_char_t* tag) {
    HENGE_RETURN_IF_ERROR(CheckTag(tag));
    if (document_.wants_name()) return StopAtLine(line_, "a key is a list or a mapping: put it in quotes");
    if (open_anchors_.empty() && std::exchange(has_document_, true)) {
      return StopAtLine(line_, "a second document begins, whose keys could replace those of the first: split the file");
    }
    open_anchors_.push_back(YamlText(anchor));
    return document_.Open(kind);
  }

  absl::Status Close() {
    HENGE_CHECK(!open_anchors_.empty());
    if (DocumentValue* value = document_.innermost(); value != nullptr) {
      if (value->Find("<<") != nullptr) ResolveMerges(value);
      HENGE_RETURN_IF_ERROR(Remember(open_anchors_.back(), *value));
    }
    open_anchors_.pop_back();
    return document_.Close();
  }

  absl::Status Add(DocumentValue value, const std::string& anchor) {
    HENGE_RETURN_IF_ERROR(Remember(anchor, value));
    // An empty document, just "---", has no records.
    if (open_anchors_.empty() && value.kind == DocumentValue::Kind::kNull) return absl::OkStatus();
    if (!document_.wants_name()) return document_.Add(std::move(value));
    if (!value.items.empty()) return StopAtLine(line_, "a key is a list or a mapping: put it in quotes");
    if (value.text == "<<" && document_.innermost() == nullptr) {
      return StopAtLine(line_, "'<<' merges into the outermost mapping: write its keys out");
    }
    document_.Name(std::move(value.text));
    return absl::OkStatus();
  }

  absl::Status AddAlias(const std::string& anchor) {
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end()) return StopAtLine(line_, absl::StrCat("no anchor ", Cited(anchor), " comes before"));
    aliased_values_ += SizeOfValue(found->second).values;
    if (aliased_values_ <= kAliasedValuesMax) return Add(found->second, "");
    return StopAtLine(line_,
                      absl::StrCat("aliases stand for more than ", kAliasedValuesMax, " values, which is the limit"));
  }

  absl::Status Remember(const std::string& anchor, const DocumentValue& value) {
    if (anchor.empty()) return absl::OkStatus();
    const DocumentSize size = SizeOfValue(value);
    anchored_.values += size.values;
    anchored_.bytes += size.bytes + anchor.size();
    if (anchored_.values > kEntryValuesMax || anchored_.bytes > kEntryBytesMax) {
      return StopAtLine(line_, absl::StrCat("anchors hold more than ", kEntryValuesMax, " values or ",
                                            kEntryBytesMax >> 20, " MiB, which is the limit"));
    }
    anchors_[anchor] = value;
    return absl::OkStatus();
  }

  TextInput& input_;
  Document document_;
  yaml_parser_t parser_{};
  uint64_t line_ = 1;
  size_t token_bytes_ = 0;
  bool has_document_ = false;
  std::vector<std::string> open_anchors_;  // The anchor of each open list and mapping, or "" if it has none.
  std::map<std::string, DocumentValue> anchors_;
  DocumentSize anchored_;
  size_t aliased_values_ = 0;
};

}  // namespace

absl::Status ReadYamlRecords(const Reading& reading) { return YamlReader(reading).Read(); }

}  // namespace henge::cli
