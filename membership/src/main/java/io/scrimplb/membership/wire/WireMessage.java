package io.scrimplb.membership.wire;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.Placement;
import java.util.ArrayList;
import java.util.List;

/** A message between members. The sender is not included, because the connection identifies it. */
public sealed interface WireMessage {
    /**
     * A load balancer's request for a backend's applications.
     *
     * @param known the revision that the load balancer has, or {@link #NOTHING_KNOWN}
     */
    record Query(long known) implements WireMessage {
        public Query {
            WireLimits.require(known >= NOTHING_KNOWN, "known is not a valid revision");
        }
    }

    /** A backend's announcement, sent either unsolicited or in response to a query. */
    record Announce(MemberDocument announcement) implements WireMessage {}

    /** A backend's response that the load balancer already has the current revision. */
    record Unchanged(long revision) implements WireMessage {
        public Unchanged {
            WireLimits.require(revision >= 0, "revision is not a valid revision");
        }
    }

    /**
     * A backend's announcement, relayed from one load balancer to another.
     *
     * @param memberId the backend's id
     * @param facts the backend's address, credential and permissions, as known to the relaying load balancer
     */
    record RelayedAnnouncement(String memberId, MemberDocument announcement, MemberFacts facts)
            implements WireMessage {}

    /**
     * An opaque message between load balancers, which is never sent to backends.
     *
     * @param topic matches {@link WireLimits#TOPIC}
     * @param content at most {@link WireLimits#MESSAGE_CHARS} characters
     */
    record PeerMessage(String topic, String content) implements WireMessage {
        /** Omits the content, which may be secret. */
        @Override
        public String toString() {
            return "Note[" + topic + ", " + content.length() + " characters]";
        }
    }

    /**
     * Lists the problems with a backend's applications. Sent by a load balancer to that backend.
     *
     * @param problems all current problems, one line each. {@link WireLimits#REPORT_LINES} limits the number of lines,
     *     and {@link WireLimits#REPORT_CHARS} their length. Only printable characters are allowed
     */
    record Report(@JsonProperty(required = true) List<String> problems) implements WireMessage {
        public Report {
            problems = List.copyOf(problems);
        }

        /**
         * Creates a report, truncating long lines and dropping excess problems. If problems are dropped, a final line
         * gives their number.
         */
        public static Report of(List<String> problems) {
            boolean fit = problems.size() <= WireLimits.REPORT_LINES;
            List<String> lines = new ArrayList<>();
            for (String problem : fit ? problems : problems.subList(0, WireLimits.REPORT_LINES - 1)) {
                lines.add(UntrustedText.excerpt(problem, WireLimits.REPORT_CHARS));
            }
            if (!fit) {
                lines.add("and " + (problems.size() - lines.size()) + " more; the load balancer's status shows them");
            }
            return new Report(lines);
        }
    }

    /**
     * A backend's report of its load, health and drain state.
     *
     * @param sequence a positive number that increases with every message, so that an older report never replaces a
     *     newer one
     */
    record Condition(long sequence, @JsonUnwrapped BackendCondition condition) implements WireMessage {}

    /** A member tells a load balancer what is wrong on its machine. */
    record OwnProblems(MemberProblems problems) implements WireMessage {}

    /** A load balancer's reply to a backend's {@link DrainRequest}. */
    record Progress(@JsonUnwrapped DrainProgress progress) implements WireMessage {
        public Progress {
            // Sanitize the names, because they are shown in a terminal.
            progress = progress.with(
                    progress.unreachable().stream().map(UntrustedText::ascii).toList());
        }
    }

    /** A member's question about how a load balancer handles an application. */
    record Ask(Inquiry inquiry) implements WireMessage {}

    /**
     * The response to an {@link Ask} message. Long lists and strings are truncated to the limits of a {@link Report}.
     */
    record Answer(Placement placement) implements WireMessage {
        public Answer {
            placement = new Placement(
                    placement.number(),
                    placement.state(),
                    Report.of(placement.urls()).problems(),
                    Report.of(placement.notes()).problems(),
                    placement.localHttps(),
                    placement.newGuards(),
                    Report.of(placement.skipped()).problems());
        }
    }

    /** The revision that a load balancer reports when it has no announcement from a backend yet. */
    long NOTHING_KNOWN = -1;
}
