package io.scrimplb.app.fleet.config;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;

/** Declares and validates the {@code virtual-ip} section of the configuration. */
public final class VirtualIpSchema implements ConfigSection {
    private static final ScalarType<VirtualIpConfig.Address> WITH_PREFIX = new ScalarType<>("address/prefix", text -> {
        int slash = text.indexOf('/');
        InetAddress ip = DnsSchema.REACHABLE.parse(slash < 0 ? text : text.substring(0, slash));
        int bits = ip.getAddress().length * Byte.SIZE;
        return new VirtualIpConfig.Address(
                ip, slash < 0 ? bits : ScalarTypes.integer(1, bits).parse(text.substring(slash + 1)));
    });

    private static final ScalarType<String> DEVICE = new ScalarType<>("name", text -> {
        if (!text.matches("\\w[\\w.-]{0,14}")) {
            throw new BadValueException(
                    "must be the name of a network interface such as eth0, not " + QuotedText.quote(text));
        }
        return text;
    });

    static final Key<List<VirtualIpConfig.Address>> ADDRESS = Key.of(
                    "address",
                    new ListType<>("addresses", WITH_PREFIX),
                    "Virtual IP address, such as 198.51.100.10/24, or a list of addresses that move together."
                            + " It fails over between all load balancers whose lists begin with the same address.")
            .mandatory();
    static final Key<String> INTERFACE = Key.of(
            "interface", DEVICE, "Network interface to which the address is assigned. Optional if 'hook' is set.");
    static final Key<Path> HOOK = Key.of(
            "hook",
            ScalarTypes.FILE,
            "Program that moves a floating IP at your hosting provider. Its arguments are 'take' or"
                    + " 'release', followed by the addresses.");
    static final Key<Integer> PRIORITY = Key.of(
                    "priority",
                    ScalarTypes.integer(1, 255),
                    "If no load balancer holds the address, the one with the highest priority takes it.")
            .defaultsTo("100");

    static final Key<Values> VIRTUAL_IP = Key.of(
            "virtual-ip",
            ObjectType.optional(ADDRESS, INTERFACE, HOOK, PRIORITY),
            "An IP address that fails over from one load balancer to another. Changing this section requires a"
                    + " restart.");

    @Override
    public Key<Values> key() {
        return VIRTUAL_IP;
    }

    @Override
    public void check(Values values, Values root, ProblemList problems) {
        if (values.is(ADDRESS, List::isEmpty)) {
            problems.add(values, ADDRESS, "is empty; write an address such as 198.51.100.10/24");
        }
        if (!values.has(INTERFACE) && !values.has(HOOK)) {
            problems.add(
                    values, INTERFACE, "is required unless 'hook' is set; run 'ip address' to list the interfaces");
        }
    }

    @Override
    public VirtualIpConfig toConfig(Values values, Values root) {
        return new VirtualIpConfig(
                values.need(ADDRESS), values.find(INTERFACE), values.find(HOOK), values.need(PRIORITY));
    }
}
