// henge-fuzz: our decoders under libFuzzer. scripts/dev/fuzz builds and runs it.
//
//   henge-fuzz --samples DIR       writes the samples of each target into DIR/TARGET
//   henge-fuzz [-OPTION=VALUE...] DIR/TARGET | FILE
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "tests/fuzz/decoders.h"

extern "C" int LLVMFuzzerInitialize(int* count, char*** arguments) {
  if (*count != 3 || (*arguments)[1] != std::string_view("--samples")) return 0;
  for (const henge::fuzz::Decoder& decoder : henge::fuzz::AllDecoders()) {
    const std::filesystem::path directory = std::filesystem::path((*arguments)[2]) / decoder.target;
    std::filesystem::create_directories(directory);
    for (size_t i = 0; i < decoder.samples.size(); ++i) {
      std::ofstream(directory / (decoder.name + "-" + std::to_string(i))) << decoder.name << '\n' << decoder.samples[i];
    }
  }
  std::exit(0);
}

extern "C" size_t LLVMFuzzerMutate(uint8_t* bytes, size_t size, size_t size_max);

// Mutates an input but keeps its first line, the decoder's name. So each target fuzzes only its own decoders.
extern "C" size_t LLVMFuzzerCustomMutator(uint8_t* bytes, size_t size, size_t size_max, unsigned /*seed*/) {
  const size_t kept = std::string_view(reinterpret_cast<const char*>(bytes), size).find('\n') + 1;
  return kept >= size_max ? size_max : kept + LLVMFuzzerMutate(bytes + kept, size - kept, size_max - kept);
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  static const std::vector<henge::fuzz::Decoder> kDecoders = henge::fuzz::AllDecoders();
  return henge::fuzz::Feed(kDecoders, {reinterpret_cast<const char*>(bytes), size}) ? 0 : -1;
}
