package io.scrimplb.membership;

/** Sends messages to other load balancers. Thread-safe. */
@FunctionalInterface
public interface MessageSender {
    /**
     * Sends a message to another load balancer, over a connection that proved its id and role. The connection is encrypted
     * if the cluster has a secret. Without a secret, anybody in the cluster's network can pretend to be a load
     * balancer. Returns at once. The message may be lost, for example if one of the two leaves.
     * If it matters, wait for an answer.
     *
     * @param loadBalancerId the message is dropped if this is not another load balancer in the view
     * @param topic matches {@code [a-z-]{1,32}}
     * @param content at most 65,536 characters
     * @throws IllegalStateException on a backend
     */
    void send(String loadBalancerId, String topic, String content);
}
