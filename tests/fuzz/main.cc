// fuzz                                lists the fuzzers
// fuzz NAME CORPUS [OPTION...]        adds NAME's seeds to the directory CORPUS and runs libFuzzer
// fuzz NAME FILE...                   runs NAME on saved inputs

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <filesystem>
#include <fstream>
#include <iostream>

#include "tests/fuzz/fuzzer.h"

// Weak, so that the file also builds and is linted without libFuzzer.
extern "C" __attribute__((weak)) int LLVMFuzzerRunDriver(  // NOLINT(readability-identifier-naming)
    int* argc, char*** argv, int (*run)(const uint8_t* data, size_t size));

int main(int argc, char** argv) {
  using barnabas::fuzz::Fuzzer;
  static const Fuzzer* chosen = nullptr;
  for (const Fuzzer* fuzzer : barnabas::fuzz::kFuzzers) {
    if (argc == 1) std::cout << fuzzer->name << '\n';
    if (argc > 2 && fuzzer->name == argv[1]) chosen = fuzzer;
  }
  if (argc == 1) return 0;
  if (chosen == nullptr || LLVMFuzzerRunDriver == nullptr) {
    std::cerr << "usage: fuzz NAME CORPUS [OPTION...], built with --config=fuzz\n";
    return 2;
  }
  FLAGS_minloglevel = google::GLOG_FATAL;
  if (std::filesystem::is_directory(argv[2])) {
    int number = 0;
    for (const std::string& seed : chosen->seeds()) {
      std::ofstream(absl::StrCat(argv[2], "/seed-", number++), std::ios::binary) << seed;
    }
  }
  argv[1] = argv[0];
  --argc;
  ++argv;
  return LLVMFuzzerRunDriver(&argc, &argv, [](const uint8_t* data, size_t size) {
    chosen->run({reinterpret_cast<const char*>(data), size});
    return 0;
  });
}
