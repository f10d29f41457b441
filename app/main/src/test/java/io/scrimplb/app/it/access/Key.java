package io.scrimplb.app.it.access;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.HttpClientConnection.Reply;
import io.scrimplb.app.it.rig.Site;

/**
 * What one protection of {@link ProtectionIT} demands: a password, or an address on an allow list. A refusal tells which
 * key was lacking, because each password has its own realm, and each list omits its own address of the office's network.
 *
 * @param number from 2 to 254
 */
record Key(int number, boolean isPassword) {
    static final String HASH = "$2y$04$qc6TSsua74CcVz/6rreRL.h95vYlfG4PS6MaNjyRDw0.E/ddnUcYW";
    static final String PASSWORD_HEADER = "Authorization: Basic YW5uYTpzZWNyZXQ=\r\n";
    private static final String NETWORK = "127.1.0.";

    /** An address that is on every list. */
    static final String OFFICE = NETWORK + 1;

    /** An address that is on no list. */
    static final String OUTSIDE = "127.0.0.1";

    String strangersAddress() {
        return isPassword ? OFFICE : NETWORK + number;
    }

    boolean isDemandedBy(Reply reply) {
        return isPassword
                ? reply.status() == 401
                        && reply.headers().get("www-authenticate").contains("\"" + this + "\"")
                : reply.status() == 403;
    }

    ObjectNode filter() {
        ObjectNode filter = Site.object();
        if (isPassword) {
            // With forward-password, one password can pass several checks.
            filter.putObject("auth")
                    .put("forward-password", true)
                    .put("realm", toString())
                    .putObject("users")
                    .put("anna", HASH);
        } else {
            // Each network holds the addresses whose highest difference from the number is in one bit.
            ArrayNode networks = filter.putArray("allow");
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                networks.add(NETWORK + (((number >> bit) ^ 1) << bit) + "/" + (Integer.SIZE - bit));
            }
        }
        return filter;
    }

    /** Returns a text that occurs only in this key's filter, once that has been quoted as a JSON string. */
    String mark() {
        return isPassword ? this + "\\" : NETWORK + (number ^ 1) + "/32";
    }

    @Override
    public String toString() {
        return (isPassword ? "password-" : "list-") + number;
    }
}
