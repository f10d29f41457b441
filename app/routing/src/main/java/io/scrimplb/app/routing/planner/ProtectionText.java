package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.routing.planner.Guard.Protection;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.List;
import java.util.stream.Collectors;

/** Describes access filters in the operator's words, without secrets. Stateless. */
final class ProtectionText {

    /** Maximum number of users, and of networks, that are named for one filter. The others are counted. */
    private static final int MAX_ADMITTED = 200;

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

    /** Describes the filters of a guard or a definition, each with the newest place that defines it. */
    static String of(List<Protection> protections) {
        if (protections.isEmpty()) {
            return "no protection";
        }
        return protections.stream()
                .filter(protection -> protections.stream()
                        .noneMatch(other ->
                                other.hash().equals(protection.hash()) && other.timeMillis() > protection.timeMillis()))
                .map(protection -> (protection.summary().isEmpty() ? "access filters" : protection.summary()) + " from "
                        + place(protection) + outerSettings(protection))
                .distinct()
                .collect(Collectors.joining(" and "));
    }

    /** Returns the sentences that say how to accept a restored file, each preceded by a space. */
    static String olderFile(String path, String machine, boolean needsReload) {
        return " The file is older than the one that was served. If you meant to go back to it, run 'touch "
                + QuotedText.forShell(UntrustedText.printable(path)) + (needsReload ? "' and 'scrimp reload'" : "'")
                + " on " + machine + ".";
    }

    private static String outerSettings(Protection protection) {
        return protection.protectedBy().stream()
                .map(setting -> switch (setting) {
                    case DOCKER_CONSTRAINT -> " and docker.constraint";
                    case DOCKER_ENTRYPOINTS -> " and docker.entrypoints";
                    case DOCKER_MIDDLEWARES -> " and docker.middlewares";
                    case CONFIGURATION_FILE -> " and the configuration file";
                })
                .collect(Collectors.joining());
    }

    /** Reads a {@link Definition#identity}. */
    private static String place(Protection protection) {
        if (protection.layer() == Guard.Layer.DEFINITION && protection.source().equals(Guard.UNREADABLE)) {
            return "a saved record that cannot be read";
        }
        String[] identity = protection.source().split(" ", 3);
        if (protection.layer() == Guard.Layer.OVERRIDE || identity.length < 3) {
            return "the console or 'scrimp add'";
        }
        String id = UntrustedText.printable(identity[2]);
        return switch (Origin.Kind.valueOf(identity[1])) {
            case DOCUMENT -> "the console";
            case CONFIGURATION -> "the configuration of " + identity[0];
            case FILE -> id + " on " + identity[0];
            case CONTAINER -> "the labels of " + id + " on " + identity[0];
            case LEASE -> "a server's own announcement";
        };
    }
}
