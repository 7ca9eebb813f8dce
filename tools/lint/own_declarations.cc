// A plugin of clang-tidy, which by itself runs every check over every declaration of every header:
// with this one it looks at those that this project has written, and at what they include no more.
// A third of its time, and it makes precompiled headers (BUILD.bazel) worth their while: what is
// not looked at is not even read from them.
//
// It also keeps the files of a unit apart (FileIsolation).

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "clang/AST/ASTConsumer.h"
#include "clang/AST/ASTContext.h"
#include "clang/AST/DeclGroup.h"
#include "clang/AST/RecursiveASTVisitor.h"
#include "clang/Basic/DiagnosticFrontend.h"
#include "clang/Basic/SourceManager.h"
#include "clang/Frontend/CompilerInstance.h"
#include "clang/Frontend/FrontendPluginRegistry.h"
#include "clang/Lex/PPCallbacks.h"
#include "clang/Lex/Preprocessor.h"

namespace {

// The files that each file includes, also where an include guard skips them.
class IncludeGraph : public clang::PPCallbacks {
 public:
  using File = const clang::FileEntry*;

  explicit IncludeGraph(const clang::SourceManager& sources) : sources_(sources) {}

  void InclusionDirective(clang::SourceLocation at, const clang::Token&, llvm::StringRef, bool,
                          clang::CharSourceRange, clang::OptionalFileEntryRef file, llvm::StringRef,
                          llvm::StringRef, const clang::Module*, bool,
                          clang::SrcMgr::CharacteristicKind) override {
    if (file) direct_[file_at(at)].push_back(&file->getFileEntry());
  }

  // Whether the file of `use` is the file of `declaration`, or includes it at any depth.
  bool reaches(clang::SourceLocation use, clang::SourceLocation declaration) {
    std::set<File>& reached = reached_[file_at(use)];
    add(file_at(use), reached);
    return reached.count(file_at(declaration)) > 0;
  }

 private:
  File file_at(clang::SourceLocation location) const {
    return sources_.getFileEntryForID(sources_.getFileID(sources_.getExpansionLoc(location)));
  }

  void add(File file, std::set<File>& reached) {
    if (!reached.insert(file).second) return;
    for (const File next : direct_[file]) add(next, reached);
  }

  const clang::SourceManager& sources_;
  std::map<File, std::vector<File>> direct_;
  std::map<File, std::set<File>> reached_;
};

// In a unit, a name from one source file or from its headers can hide another name, or win overload
// resolution, in the files after it. The compiler accepts that, so this visitor reports it.
class FileIsolation : public clang::RecursiveASTVisitor<FileIsolation> {
 public:
  FileIsolation(clang::ASTContext& context, IncludeGraph& includes)
      : context_(context), includes_(includes) {}

  bool VisitDeclRefExpr(clang::DeclRefExpr* use) {
    return check(use->getLocation(), use->getDecl());
  }
  bool VisitTagTypeLoc(clang::TagTypeLoc use) { return check(use.getNameLoc(), use.getDecl()); }
  bool VisitTypedefTypeLoc(clang::TypedefTypeLoc use) {
    return check(use.getNameLoc(), use.getDecl());
  }

 private:
  bool check(clang::SourceLocation use, const clang::NamedDecl* declaration) {
    const clang::SourceManager& sources = context_.getSourceManager();
    const clang::SourceLocation first = sources.getExpansionLoc(declaration->getLocation());
    // A template in a header may use its caller's names.
    if (!sources.getFilename(sources.getExpansionLoc(use)).ends_with(".cc") || first.isInvalid() ||
        declaration->isImplicit() || sources.isInSystemHeader(first)) {
      return true;
    }
    for (const clang::Decl* const again : declaration->redecls()) {
      if (includes_.reaches(use, again->getLocation())) return true;
    }
    // An instance has the location of its template's definition.
    if (const auto* function = llvm::dyn_cast<clang::FunctionDecl>(declaration)) {
      if (function->getPrimaryTemplate()) return check(use, function->getPrimaryTemplate());
    }
    // A built-in error with free text, because clang-tidy crashes on a custom diagnostic.
    context_.getDiagnostics().Report(use, clang::diag::err_fe_backend_plugin)
        << declaration->getQualifiedNameAsString() + " comes from " +
               sources.getFilename(first).str() + ", which this file sees only through its unit";
    return true;
  }

  clang::ASTContext& context_;
  IncludeGraph& includes_;
};

class OwnDeclarations : public clang::ASTConsumer {
 public:
  explicit OwnDeclarations(IncludeGraph& includes) : includes_(includes) {}

  bool HandleTopLevelDecl(clang::DeclGroupRef group) override {
    for (clang::Decl* const declaration : group) {
      const clang::SourceManager& sources = declaration->getASTContext().getSourceManager();
      if (!sources.isInSystemHeader(declaration->getLocation())) own_.push_back(declaration);
    }
    return true;
  }

  // Library code is not checked, so its function bodies need not be parsed or instantiated.
  bool shouldSkipFunctionBody(clang::Decl* declaration) override {
    return declaration->getASTContext().getSourceManager().isInSystemHeader(
        declaration->getLocation());
  }

  // Before that of clang-tidy, which matches what is in this scope.
  void HandleTranslationUnit(clang::ASTContext& context) override {
    context.setTraversalScope(own_);
    FileIsolation(context, includes_).TraverseAST(context);
  }

 private:
  IncludeGraph& includes_;
  std::vector<clang::Decl*> own_;
};

class Action : public clang::PluginASTAction {
  std::unique_ptr<clang::ASTConsumer> CreateASTConsumer(clang::CompilerInstance& compiler,
                                                        llvm::StringRef /*file*/) override {
    compiler.getFrontendOpts().SkipFunctionBodies = true;
    auto includes = std::make_unique<IncludeGraph>(compiler.getSourceManager());
    auto consumer = std::make_unique<OwnDeclarations>(*includes);
    compiler.getPreprocessor().addPPCallbacks(std::move(includes));
    return consumer;
  }
  bool ParseArgs(const clang::CompilerInstance& /*compiler*/,
                 const std::vector<std::string>& /*arguments*/) override {
    return true;
  }
  ActionType getActionType() override { return AddBeforeMainAction; }
};

const clang::FrontendPluginRegistry::Add<Action> kRegistered("own-declarations",
                                                             "limits checks to our declarations");

}  // namespace
