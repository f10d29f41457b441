package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.platform.feature.AnnouncementEvents;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.address.HostAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the current addresses of remote backends for display. The cluster view keeps the address with which a backend
 * started, even after its machine has moved. Thread-safe.
 */
final class MovedBackends implements AnnouncementEvents {
    private final Map<String, InetSocketAddress> addressesById = new ConcurrentHashMap<>();

    @Override
    public void announced(Member member, Announcement announcement, MemberFacts facts) {
        String advertised = announcement.advertiseAddress();
        // An invited backend usually may not announce an address, so use the one from which it connects.
        InetAddress current = (advertised == null ? facts.address() : IpLiteral.parse(advertised)).orElse(null);
        if (member.role() != Role.BACKEND || current == null || HostAddresses.isLocal(current)) {
            addressesById.remove(member.id());
        } else {
            addressesById.put(
                    member.id(), new InetSocketAddress(current, member.address().getPort()));
        }
    }

    @Override
    public void viewChanged(ClusterView view) {
        addressesById.keySet().removeIf(id -> view.member(id).isEmpty());
    }

    List<MemberStatus> withCurrentAddresses(List<MemberStatus> members) {
        List<MemberStatus> current = new ArrayList<>();
        for (MemberStatus member : members) {
            current.add(member.withAddress(addressesById.getOrDefault(member.id(), member.address())));
        }
        return current;
    }
}
