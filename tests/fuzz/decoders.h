// Our decoders and parsers, grouped into fuzz targets (docs/internals/TESTING.md, "Fuzzing").
//
// An input is the name of a decoder, a line break, and the bytes for it. A decoder that breaks a rule ends the process.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace henge::fuzz {

struct Decoder {
  std::string target;
  std::string name;
  std::vector<std::string> samples;  // Valid inputs, which the decoder must accept.
  std::function<bool(std::string_view bytes)> accepts;
};

std::vector<Decoder> AllDecoders();
// Passes `input` to the decoder that its first line names. Returns false if there is no such decoder.
bool Feed(const std::vector<Decoder>& decoders, std::string_view input);

void AddBinaryDecoders(std::vector<Decoder>* all);
void AddPeerSocketDecoders(std::vector<Decoder>* all);
void AddRedisDecoders(std::vector<Decoder>* all);
void AddTextDecoders(std::vector<Decoder>* all);

}  // namespace henge::fuzz
