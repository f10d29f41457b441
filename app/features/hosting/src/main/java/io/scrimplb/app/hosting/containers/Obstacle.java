package io.scrimplb.app.hosting.containers;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.io.UntrustedText;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Something of a container that a second one cannot have at the same time.
 *
 * @param text what the definition of the second container contains if it wants the same: a port, a path or an address.
 *     Empty for a volume that the image declares
 * @param reason completes the sentence "The container …"
 */
public record Obstacle(String text, String reason) {
    /** Mounts that are writable by default, but hold no data of the application. */
    private static final Pattern HARMLESS = Pattern.compile(".*\\.sock|/etc/localtime|/etc/timezone");

    private static final Pattern UNNAMED_VOLUME = Pattern.compile("[0-9a-f]{64}");

    /** Returns whether the command line or Compose service that defines a second container asks for the same thing. */
    public boolean isWantedBy(String definition) {
        boolean isVolume = text.isEmpty() || text.startsWith("/");
        boolean borrowsVolumes = definition.contains("volumes-from") || definition.contains("volumes_from");
        return (isVolume && borrowsVolumes) || (!text.isEmpty() && definition.contains(text));
    }

    /** Finds the obstacles in the response of {@code /containers/ID/json}. */
    static List<Obstacle> in(JsonNode container) {
        List<Obstacle> found = new ArrayList<>();
        if (container.at("/HostConfig/NetworkMode").asText().equals("host")) {
            found.add(new Obstacle("host", "uses the host's network"));
        }
        if (container.at("/HostConfig/NetworkMode").asText().startsWith("container:")) {
            found.add(new Obstacle(":", "uses the network of another container"));
        }
        for (String port : container.at("/HostConfig/PortBindings").findValuesAsText("HostPort")) {
            if (port.matches("[1-9][0-9]*")) {
                found.add(new Obstacle(port, "publishes port " + port));
            }
        }
        for (JsonNode network : container.at("/NetworkSettings/Networks")) {
            Stream.of("IPv4Address", "IPv6Address")
                    .map(kind -> network.path("IPAMConfig").path(kind).asText())
                    .filter(address -> !address.isEmpty())
                    .forEach(address -> found.add(
                            new Obstacle(address, "has the fixed address " + UntrustedText.printable(address))));
        }
        for (JsonNode mount : container.path("Mounts")) {
            String path = mount.path("Destination").asText();
            String shown = UntrustedText.printable(path);
            if (!mount.path("RW").asBoolean()
                    || mount.path("Type").asText().equals("tmpfs")
                    || HARMLESS.matcher(path).matches()) {
                continue;
            }
            found.add(
                    UNNAMED_VOLUME.matcher(mount.path("Name").asText()).matches()
                            ? new Obstacle(
                                    "",
                                    "has an unnamed volume at " + shown
                                            + ", whose data a second container would not get")
                            : new Obstacle(
                                    path,
                                    "writes to a volume at " + shown
                                            + "; add --side-by-side if two versions may share it"));
        }
        return found;
    }
}
