package io.scrimplb.app.hosting.export;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.store.LostProtection;
import io.scrimplb.app.platform.store.Verdict;
import io.scrimplb.app.routing.loss.LossPrediction;
import io.scrimplb.app.routing.loss.LossReports;
import io.scrimplb.io.UntrustedText;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Tells which consequences of a whole proposal the operator has to accept. Stateless. */
final class Risks {
    private Risks() {}

    /** Returns one sentence for each risk. */
    static List<String> of(Proposal proposal, Verdict verdict, boolean isBackend) {
        List<String> risks = new ArrayList<>();
        (isBackend ? lostInDefinitions(proposal) : verdict.lostProtection()).forEach(loss -> risks.add(describe(loss)));
        for (Application next : proposal.newDefinitions) {
            if (isPublic(next) && !had(proposal, next, former -> isPublic(former) && former.hasRoutesOf(next))) {
                risks.add(next.name() + " says 'public: true', so it does not get the protection of a site above it");
            }
            if (isBackend && had(proposal, next, former -> leavesRoute(former, next))) {
                risks.add(next.name() + " leaves a domain or path. If it inherits protection there, it may lose that;"
                        + " if others inherit from it, they will answer 503");
            }
        }
        for (Verdict.Tried tried : verdict.tried()) {
            tried.closes()
                    .forEach(heir -> risks.add(heir + " would answer 503, because the protection that it inherits would"
                            + " be gone; move it together with the site that protects it, or give it its own"));
        }

        risks.addAll(verdict.takeovers());
        risks.addAll(verdict.obstacles());
        return risks.stream().distinct().toList();
    }

    static List<String> ofMissingLists(Proposal proposal) {
        return proposal.newDefinitions.stream()
                .flatMap(next -> next.listFiles().stream()
                        .filter(path -> Files.notExists(PathText.parse(path)))
                        .filter(path -> !had(
                                proposal, next, former -> former.listFiles().contains(path)))
                        .map(path -> next.name() + " answers 503 until the address list "
                                + UntrustedText.printable(path) + " exists"))
                .distinct()
                .toList();
    }

    /** Returns whether an application had a definition that passes a test. */
    private static boolean had(Proposal proposal, Application application, Predicate<Application> test) {
        return proposal.formerDefinitions.stream()
                .anyMatch(former -> former.name().equals(application.name()) && test.test(former));
    }

    private static boolean isPublic(Application application) {
        return application
                .options()
                .settings()
                .find(SettingsSchema.PUBLIC.name(), Boolean.class)
                .orElse(false);
    }

    /** A backend has no plan that would tell it who inherits from whom. */
    private static boolean leavesRoute(Application former, Application next) {
        return (former.domains().isEmpty() && !next.domains().isEmpty())
                || !next.domains().containsAll(former.domains())
                || !next.paths().containsAll(former.paths());
    }

    /** A backend has no plan to compare, so it compares its files. */
    private static List<LostProtection> lostInDefinitions(Proposal proposal) {
        return LossPrediction.of(
                new LossReports.Settings(ApplicationDefaults.BUILT_IN, proposal.formerDefinitions),
                new LossReports.Settings(ApplicationDefaults.BUILT_IN, proposal.newDefinitions),
                Map.of(),
                List.of());
    }

    private static String describe(LostProtection loss) {
        return loss.protection().isEmpty()
                ? loss.application() + " admits a user, password, group or network that it does not admit now"
                : loss.application() + " loses protection: " + String.join(", ", loss.protection());
    }
}
