package io.scrimplb.membership.wire;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.Placement;
import java.util.ArrayList;
import java.util.List;

/** A message between members. It does not contain its sender, which the connection proves. */
public sealed interface WireMessage {
    /**
     * A load balancer asks a backend for its applications.
     *
     * @param known revision that the load balancer has; {@link #NOTHING_KNOWN} for none
     */
    record Query(long known) implements WireMessage {
        public Query {
            WireLimits.require(known >= NOTHING_KNOWN, "known is not a valid revision");
        }
    }

    /** A backend announces its applications, in answer to a query or by itself. */
    record Announce(Announcement announcement) implements WireMessage {}

    /** A backend answers that the load balancer has the current revision. */
    record Unchanged(long revision) implements WireMessage {
        public Unchanged {
            WireLimits.require(revision >= 0, "revision is not a valid revision");
        }
    }

    /**
     * A load balancer tells another one what it knows about a backend.
     *
     * @param memberId id of the backend
     * @param facts what the backend's connection with the sender proved
     */
    record RelayedAnnouncement(String memberId, Announcement announcement, MemberFacts facts) implements WireMessage {}

    /**
     * A load balancer sends another one some content that this module does not interpret. Backends never get it.
     *
     * @param topic matches {@link WireLimits#TOPIC}
     * @param content at most {@link WireLimits#MESSAGE_CHARS} characters
     */
    record PeerMessage(String topic, String content) implements WireMessage {
        /** The content may be a secret. */
        @Override
        public String toString() {
            return "Note[" + topic + ", " + content.length() + " characters]";
        }
    }

    /**
     * A load balancer tells a backend which problems its applications have.
     *
     * @param problems the complete list, one line each; empty if there are none. At most {@link
     *     WireLimits#REPORT_LINES} lines of {@link WireLimits#REPORT_CHARS} printable characters
     */
    record Report(@JsonProperty(required = true) List<String> problems) implements WireMessage {
        public Report {
            problems = List.copyOf(problems);
        }

        /**
         * Creates a report that is within the limits. Cuts long lines; if there are too many, the last line says how
         * many are missing.
         */
        public static Report of(List<String> problems) {
            boolean fit = problems.size() <= WireLimits.REPORT_LINES;
            List<String> lines = new ArrayList<>();
            for (String problem : fit ? problems : problems.subList(0, WireLimits.REPORT_LINES - 1)) {
                lines.add(ApplicationRules.printable(problem, WireLimits.REPORT_CHARS));
            }
            if (!fit) {
                lines.add("and " + (problems.size() - lines.size()) + " more; the load balancer's status shows them");
            }
            return new Report(lines);
        }
    }

    /**
     * A backend tells a load balancer how it is doing.
     *
     * @param sequence grows with every message; an older condition never replaces a newer one. At least 1
     */
    record Condition(long sequence, @JsonUnwrapped BackendCondition condition) implements WireMessage {}

    /** A member tells a load balancer what is wrong on its machine. */
    record OwnProblems(MemberProblems problems) implements WireMessage {}

    /** A load balancer answers the {@link DrainRequest} of a backend. */
    record Progress(@JsonUnwrapped DrainProgress progress) implements WireMessage {
        public Progress {
            // The names are shown in a terminal.
            progress = progress.with(progress.unreachable().stream()
                    .map(name -> name.replaceAll("[^ -~]", "?"))
                    .toList());
        }
    }

    /** A member asks a load balancer what it does with an application. */
    record Ask(Inquiry inquiry) implements WireMessage {}

    /** The answer to an {@link Ask}. Its lists have the limits of a {@link Report}. */
    record Answer(Placement placement) implements WireMessage {
        public Answer {
            placement = new Placement(
                    placement.number(),
                    placement.state(),
                    Report.of(placement.urls()).problems(),
                    Report.of(placement.notes()).problems(),
                    Report.of(placement.takesAway()).problems(),
                    placement.letsIn());
        }
    }

    /** Revision of a load balancer that has no announcement yet. */
    long NOTHING_KNOWN = -1;
}
