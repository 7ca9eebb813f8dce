// A plugin of clang-tidy, which by itself runs every check over every declaration of every header:
// with this one it looks at those that this project has written, and at what they include no more.
// A third of its time, and it makes precompiled headers (BUILD.bazel) worth their while: what is
// not looked at is not even read from them.
//
// It also keeps the files of a unity chunk apart (ChunkIsolation).

#include <memory>
#include <string>
#include <vector>

#include "clang/AST/ASTConsumer.h"
#include "clang/AST/ASTContext.h"
#include "clang/AST/DeclGroup.h"
#include "clang/AST/RecursiveASTVisitor.h"
#include "clang/Basic/SourceManager.h"
#include "clang/Frontend/CompilerInstance.h"
#include "clang/Frontend/FrontendPluginRegistry.h"

namespace {

// In a unity chunk, a file-local name of one source file can hide a header's name, or win overload
// resolution, in the files after it. The compiler accepts that, so this visitor reports it.
class ChunkIsolation : public clang::RecursiveASTVisitor<ChunkIsolation> {
 public:
  explicit ChunkIsolation(clang::ASTContext& context) : context_(context) {}

  bool VisitDeclRefExpr(clang::DeclRefExpr* use) {
    return check(use->getLocation(), use->getDecl());
  }
  bool VisitTagTypeLoc(clang::TagTypeLoc use) { return check(use.getNameLoc(), use.getDecl()); }
  bool VisitTypedefTypeLoc(clang::TypedefTypeLoc use) {
    return check(use.getNameLoc(), use.getTypedefNameDecl());
  }

 private:
  llvm::StringRef file_of(clang::SourceLocation location) const {
    const clang::SourceManager& sources = context_.getSourceManager();
    return sources.getFilename(sources.getExpansionLoc(location));
  }

  bool check(clang::SourceLocation use, const clang::NamedDecl* declaration) {
    const llvm::StringRef user = file_of(use);
    const llvm::StringRef owner = file_of(declaration->getCanonicalDecl()->getLocation());
    if (user == owner || !user.ends_with(".cc") || !owner.ends_with(".cc")) return true;
    for (const clang::Decl* const again : declaration->redecls()) {
      if (file_of(again->getLocation()) == user) return true;
    }
    clang::DiagnosticsEngine& diagnostics = context_.getDiagnostics();
    diagnostics.Report(
        use, diagnostics.getCustomDiagID(
                 clang::DiagnosticsEngine::Error,
                 "%0 resolves to a file-local name of %1, which is in the same unity chunk"))
        << declaration << owner;
    return true;
  }

  clang::ASTContext& context_;
};

class OwnDeclarations : public clang::ASTConsumer {
 public:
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
    ChunkIsolation(context).TraverseAST(context);
  }

 private:
  std::vector<clang::Decl*> own_;
};

class Action : public clang::PluginASTAction {
  std::unique_ptr<clang::ASTConsumer> CreateASTConsumer(clang::CompilerInstance& compiler,
                                                        llvm::StringRef /*file*/) override {
    compiler.getFrontendOpts().SkipFunctionBodies = true;
    return std::make_unique<OwnDeclarations>();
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
