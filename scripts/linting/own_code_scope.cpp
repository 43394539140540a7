/// A plugin for clang-tidy that keeps its checks out of the declarations of system headers.
///
/// clang-tidy 14 runs each check on all of Asio and the standard library, which takes most of its
/// time, and then drops what it found there. The analyzer still follows calls into those headers.
#include <clang/AST/ASTConsumer.h>
#include <clang/AST/ASTContext.h>
#include <clang/Frontend/FrontendPluginRegistry.h>

namespace {

class own_code_scope final : public clang::ASTConsumer {
    void HandleTranslationUnit(clang::ASTContext& context) override {
        std::vector<clang::Decl*> own;
        for (clang::Decl* each : context.getTranslationUnitDecl()->decls()) {
            const clang::SourceLocation place = each->getLocation();
            if (place.isValid() && !context.getSourceManager().isInSystemHeader(place)) {
                own.push_back(each);
            }
        }
        context.setTraversalScope(own);
    }
};

class scope_action final : public clang::PluginASTAction {
    std::unique_ptr<clang::ASTConsumer>
    CreateASTConsumer(clang::CompilerInstance& /*compiler*/, llvm::StringRef /*file*/) override {
        return std::make_unique<own_code_scope>();
    }

    bool ParseArgs(
        const clang::CompilerInstance& /*compiler*/, const std::vector<std::string>& /*arguments*/
    ) override {
        return true;
    }

    ActionType getActionType() override { return AddBeforeMainAction; }
};

const clang::FrontendPluginRegistry::Add<scope_action> registration{"own-code-scope", ""};

} // namespace
