package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Restriction.Layer;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.List;
import java.util.stream.Collectors;

/** Describes access filters in the operator's words, without secrets. Stateless. */
final class ProtectionText {

    /** Maximum number of users, and of networks, that are named for one filter. The others are counted. */
    private static final int MAX_ADMITTED = 200;

    /** Maximum number of filters that one message describes. */
    private static final int MAX_DESCRIBED = 8;

    private ProtectionText() {}

    /** Returns a sentence for each filter that names whom it admits. Each sentence begins with a space. */
    static String admitted(List<FilterSpec> filters) {
        StringBuilder text = new StringBuilder();
        for (FilterSpec filter : filters) {
            if (filter.unconditional() instanceof AllowSpec allow) {
                text.append(admitted("Networks", allow.networks(), filter));
            } else if (filter.unconditional() instanceof AuthSpec auth) {
                text.append(admitted(
                                "Users", auth.users().keySet().stream().sorted().toList(), filter))
                        .append(admitted("Users", auth.emails(), filter))
                        .append(admitted("Groups", auth.groups(), filter));
            }
        }
        return UntrustedText.printable(text.toString());
    }

    private static String admitted(String kind, List<String> names, FilterSpec filter) {
        return names.isEmpty()
                ? ""
                : " " + kind + " admitted" + Restriction.describeCondition(filter) + ": "
                        + Problem.listed(names, MAX_ADMITTED) + ".";
    }

    /** Describes the filters of a guard or a definition, each with its layer. */
    static String of(List<Protection> protections) {
        if (protections.isEmpty()) {
            return "no protection";
        }
        return UntrustedText.printable(protections.stream()
                .map(entry -> entry.restriction().summary() + place(entry))
                .distinct()
                .limit(MAX_DESCRIBED)
                .collect(Collectors.joining(" and ")));
    }

    /** Returns the sentence that says how a definition can give up lost protection for a URL. */
    static String wayOut(Definition definition, List<Protection> lost, String url) {
        String reopen = "run 'scrimp reopen " + QuotedText.forShell(url) + "'";
        if (lost.stream().allMatch(GuardRule::yieldsToPublic)) {
            return "To serve without it, " + definition.publicAdvice() + ". You can also " + reopen + ".";
        }
        boolean ofConsole = lost.stream().anyMatch(entry -> entry.layer() == Layer.OVERRIDE);
        return "To serve without it, " + reopen + "; the key 'public' does not end protection that was set "
                + (ofConsole ? "in the console." : "while it already stood.");
    }

    /** Returns how to accept a definition's file although it is older than a guard, or else an empty string. */
    static String olderFile(Definition definition) {
        Origin origin = definition.application().origin();
        boolean needsReload =
                origin.kind() == Origin.Kind.CONFIGURATION && origin.id().startsWith("/");
        return needsReload || origin.kind() == Origin.Kind.FILE
                ? olderFile(
                        origin.id(), origin.author().orElse(definition.source().machine()), needsReload)
                : " It is older than the definition that was served.";
    }

    /** Returns the sentences that say how to accept a restored file, each preceded by a space. */
    static String olderFile(String path, String machine, boolean needsReload) {
        return " The file is older than the one that was served. If you meant to go back to it, run 'touch "
                + QuotedText.forShell(UntrustedText.printable(path)) + (needsReload ? "' and 'scrimp reload'" : "'")
                + " on " + machine + ".";
    }

    private static String place(Protection entry) {
        return switch (entry.layer()) {
            case DEFINITION, ENVIRONMENT -> entry.configMillis() == 0 ? "" : " from the configuration file";
            case TRAEFIK ->
                entry.configMillis() == 0 ? " from Traefik's labels" : " from docker.middlewares or docker.entrypoints";
            case CONSTRAINT -> " from docker.constraint";
            case OVERRIDE -> " from the console or 'scrimp add'";
        };
    }
}
