package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A member of the cluster, or a backend that is away, and what is known of it. Changed by {@link MemberTable} and
 * {@link Registry}.
 */
final class RegisteredMember {
    private static final int ID_CHARACTERS = 8;

    /** A saved one counts as a backend until it is seen. */
    Member member;

    final String handle;
    final boolean self;
    /** Null until it announced something. */
    @Nullable
    Announcement announcement;

    /** What its connection proves; null before its first announcement. */
    @Nullable
    MemberFacts facts;

    boolean suspected;
    /** When an away backend is forgotten; null while it is present. */
    @Nullable
    Instant keepUntil;

    /** When it was last in the cluster, maybe during an earlier run of this process; null if it still is. */
    @Nullable
    Instant lastSeen;

    /** When the backend last went away. */
    Instant awaySince = Instant.EPOCH;

    /** Whether it is away for longer than a restart takes, without having said goodbye. */
    boolean missing;

    /** Its endpoints when it last went away. */
    Set<InetSocketAddress> endpoints = Set.of();

    /** Those of them that a connection can check. */
    Set<InetSocketAddress> tcpEndpoints = Set.of();

    RegisteredMember(Member member, boolean self, String handle) {
        this.member = member;
        this.self = self;
        this.handle = handle;
    }

    RegisteredMember copy() {
        RegisteredMember copy = new RegisteredMember(member, self, handle);
        copy.announcement = announcement;
        copy.facts = facts;
        copy.suspected = suspected;
        copy.keepUntil = keepUntil;
        copy.lastSeen = lastSeen;
        copy.awaySince = awaySince;
        copy.missing = missing;
        copy.endpoints = endpoints;
        copy.tcpEndpoints = tcpEndpoints;
        return copy;
    }

    /** Whether it had endpoints when it last went away, and all of them in its tunnel. */
    boolean hadOnlyTunnel() {
        return !endpoints.isEmpty() && endpoints.stream().allMatch(endpoint -> TunnelAddress.is(endpoint.getAddress()));
    }

    /** What its certificate allows; null while that is not known. */
    @Nullable
    Claims claims() {
        // Only members with the cluster secret can be load balancers.
        return !isBackend() ? Claims.UNLIMITED : facts == null ? null : facts.claims();
    }

    /** Whether it is one of the operator's machines. */
    boolean isTrusted() {
        Claims claims = claims();
        return claims != null && claims.isOperator();
    }

    boolean isBackend() {
        return member.role() == Role.BACKEND;
    }

    /** Whether it has announced its applications, if it has to. */
    boolean isSettled() {
        return self || announcement != null;
    }

    /** Whether it announced that it is about to leave. */
    boolean saidGoodbye() {
        return announcement != null && announcement.leaving();
    }

    /** Whether it has a tunnel beside the address that is in use. */
    boolean hasTunnel() {
        return announcement != null && announcement.tunnel() != TunnelMode.OFF;
    }

    /** Its name for operators, which stays the same after a restart. Several members can have the same. */
    String name() {
        return clean(member.name(), 64);
    }

    /** Whether it has the name, the host and the rights of another backend, like the next run of the same backend. */
    boolean isLike(RegisteredMember other) {
        return member.role() == other.member.role()
                && facts != null
                && other.facts != null
                // Not the credential, which is a new one in each run of a backend with the secret.
                && facts.claims().equals(other.facts.claims())
                && facts.address().equals(other.facts.address())
                && facts.address().isPresent()
                && member.name().equals(other.member.name());
    }

    /** Whether it offers nothing, or an application on the same port as another backend. */
    boolean mayReplace(RegisteredMember other) {
        Set<Integer> ports = applicationPorts();
        return ports.isEmpty() || !Collections.disjoint(ports, other.applicationPorts());
    }

    private Set<Integer> applicationPorts() {
        return announcement == null
                ? Set.of()
                : announcement.applications().stream()
                        .map(Application::applicationPort)
                        .collect(Collectors.toSet());
    }

    /** Heap of all that it announces. */
    long bytes(ApplicationCost cost) {
        return announcement == null
                ? 0
                : announcement.applications().stream()
                        .mapToLong(cost::announced)
                        .sum();
    }

    boolean hasApplications() {
        return announcement != null && !announcement.applications().isEmpty();
    }

    /**
     * Returns what has to be saved about this member for the next run. It is empty if the member has no applications or
     * is this process itself.
     */
    Optional<SavedBackend> saved() {
        return !self && hasApplications() && announcement != null && facts != null
                ? Optional.of(new SavedBackend(
                        new Member(member.id(), member.name(), Role.BACKEND, member.address()),
                        announcement,
                        facts,
                        lastSeen))
                : Optional.empty();
    }

    boolean knowsNewer(Announcement other) {
        return announcement != null && announcement.revision() > other.revision();
    }

    /** The member's name and the beginning of its id: readable, and different for each run of a process. */
    static String shortHandle(Member member) {
        String id = clean(member.id(), 64);
        return clean(member.name(), 64) + "-" + id.substring(0, Math.min(ID_CHARACTERS, id.length()));
    }

    /** The name of the member in a handle. */
    static String nameIn(String handle) {
        return handle.replaceFirst("-[0-9a-f]{8}(-[0-9a-f-]{27})?$", "");
    }

    /** Used if two members have the same short handle. */
    static String longHandle(Member member) {
        return clean(member.name(), 64) + "-" + clean(member.id(), 64);
    }

    private static String clean(String text, int length) {
        String head = text.substring(0, Math.min(length, text.length()));
        return head.replaceAll("[^A-Za-z0-9._-]", "_");
    }

    MemberStatus status() {
        return new MemberStatus(
                member.id(),
                handle,
                name(),
                // Of a load balancer that is away, only the applications are left.
                keepUntil == null ? member.role() : Role.BACKEND,
                AddressText.of(member.address()),
                condition(),
                self,
                claims());
    }

    private MemberStatus.Condition condition() {
        if (keepUntil != null) {
            return MemberStatus.Condition.AWAY;
        }
        if (suspected) {
            return MemberStatus.Condition.SUSPECTED;
        }
        if (!isBackend()) {
            return MemberStatus.Condition.PRESENT;
        }
        return announcement == null ? MemberStatus.Condition.ASKED : MemberStatus.Condition.CONFIRMED;
    }
}
