package io.scrimplb.app.routing.lease;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.config.application.AnnouncementCodec;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.routing.lease.LeaseEntry.Ended;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.io.Json;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Converts an entry of the table of leases to and from one line of JSON. Thread-safe. */
final class LeaseCodec {

    private final WireCodec announcements = new WireCodec();

    /** @param lease empty for a tombstone */
    private record Line(String id, long stamp, Optional<Granted> lease) {}

    private record Granted(Lease.Terms terms, InetAddress address, JsonNode announcement) {}

    String encode(LeaseEntry entry) {
        Optional<Granted> granted = entry instanceof Lease lease ? Optional.of(toGranted(lease)) : Optional.empty();
        return Json.text(new Line(entry.id(), entry.stampMillis(), granted));
    }

    private Granted toGranted(Lease lease) {
        LeasedEndpoint endpoint = lease.endpoint();
        // A RelayedAnnouncement needs a member ID, so derive one from the lease ID.
        String member = UUID.nameUUIDFromBytes(lease.id().getBytes(StandardCharsets.UTF_8))
                .toString();
        var announcement = new WireMessage.RelayedAnnouncement(
                member,
                AnnouncementCodec.encode(new Announcement(0, null, List.of(endpoint.application()))),
                endpoint.facts());
        return new Granted(lease.terms(), endpoint.address(), announcements.toTree(announcement));
    }

    /** Throws an unchecked exception if the line is invalid. */
    LeaseEntry decode(String text) {
        Line line = Json.read(text, Line.class);
        if (line.lease().isEmpty()) {
            return new Ended(line.id(), line.stamp());
        }
        Granted granted = line.lease().get();
        WireMessage.RelayedAnnouncement announced =
                announcements.readRelayed(granted.announcement()).orElseThrow();
        var endpoint = new LeasedEndpoint(
                line.id(),
                granted.address(),
                AnnouncementCodec.decode(
                                announced.announcement(), announced.facts().claims())
                        .applications()
                        .get(0),
                announced.facts());
        return new Lease(endpoint, line.stamp(), granted.terms());
    }
}
