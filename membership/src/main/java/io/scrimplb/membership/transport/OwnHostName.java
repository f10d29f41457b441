package io.scrimplb.membership.transport;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.net.InetAddress;
import org.jgroups.util.Util;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps JGroups from looking up this machine's host name, which takes ten seconds if the name is missing from the hosts
 * file and the name server is silent. Our stack never uses the result.
 *
 * <p>JGroups calls {@link InetAddress#getLocalHost} while it initializes a class, and has no setting to prevent that. Java
 * 17 has no interface for a resolver either. So we put an answer into the JDK's private cache for that moment. This needs
 * {@code Add-Opens} in the jar's manifest. If it fails, the lookup takes place as usual.
 */
final class OwnHostName {
    private static final Logger log = LoggerFactory.getLogger(OwnHostName.class);

    private OwnHostName() {}

    /** Initializes the class of JGroups that would make the lookup. Idempotent. */
    static synchronized void initializeWithoutLookup() {
        try {
            Field cache = InetAddress.class.getDeclaredField("cachedLocalHost");
            Constructor<?> entry = cache.getType().getDeclaredConstructor(String.class, InetAddress.class);
            cache.setAccessible(true);
            entry.setAccessible(true);
            cache.set(null, entry.newInstance("localhost", InetAddress.getLoopbackAddress()));
            try {
                Util.getIpStackType();
            } finally {
                cache.set(null, null);
            }
        } catch (ReflectiveOperationException | RuntimeException e) {
            log.debug("JGroups will look up this machine's host name: {}", e.toString());
            Util.getIpStackType();
        }
    }
}
