// SPDX-License-Identifier: Apache-2.0
#include <memory>
#include <string>
#include <vector>

#include <clang/AST/ASTConsumer.h>
#include <clang/AST/ASTContext.h>
#include <clang/Basic/SourceManager.h>
#include <clang/Frontend/FrontendPluginRegistry.h>

/// A plugin of clang-tidy 19 (tools/lib/lint.sh builds it). Each check of that version walks
/// over all headers of the system, and what it finds there is thrown away afterwards: more than
/// half of the time that clang-tidy takes. Later versions leave them out by themselves.
namespace scout {
namespace {

class OwnCodeConsumer : public clang::ASTConsumer {
public:
    void HandleTranslationUnit(clang::ASTContext& context) override {
        std::vector<clang::Decl*> own;
        // Precompiled headers have none of our code.
        for (auto* declared : context.getTranslationUnitDecl()->noload_decls()) {
            const auto where = declared->getLocation();
            if (where.isValid() && !context.getSourceManager().isInSystemHeader(where)) {
                own.push_back(declared);
            }
        }
        context.setTraversalScope(own);
    }
};

/// Runs before all checks, because the naming checks walk the whole unit as soon as they start.
class OwnCodeAction : public clang::PluginASTAction {
public:
    std::unique_ptr<clang::ASTConsumer> CreateASTConsumer(clang::CompilerInstance& /*compiler*/,
                                                          llvm::StringRef /*file*/) override {
        return std::make_unique<OwnCodeConsumer>();
    }

    bool ParseArgs(const clang::CompilerInstance& /*compiler*/,
                   const std::vector<std::string>& /*arguments*/) override {
        return true;
    }

    ActionType getActionType() override { return AddBeforeMainAction; }
};

const clang::FrontendPluginRegistry::Add<OwnCodeAction> plugin{
    "scout-own-code", "Leaves out the headers of the system."};

}  // namespace
}  // namespace scout
