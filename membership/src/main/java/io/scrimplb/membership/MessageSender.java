package io.scrimplb.membership;

/** Sends messages to other load balancers. Thread-safe. */
@FunctionalInterface
public interface MessageSender {
    /**
     * Sends a message to another load balancer, without blocking. If the cluster has a secret, the connection is
     * encrypted and authenticates the recipient's id and role. Without a secret, anyone on the cluster's network can
     * impersonate a load balancer. The message may be lost, for example if either member leaves, so wait for a response
     * if delivery matters.
     *
     * @param loadBalancerId the recipient; the message is dropped unless this is another load balancer in the view
     * @param topic must match {@code [a-z-]{1,32}}
     * @param content at most 65,536 characters
     * @throws IllegalStateException if called on a backend
     */
    void send(String loadBalancerId, String topic, String content);
}
