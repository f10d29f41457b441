package io.scrimplb.membership.jgroups;

import org.jgroups.JChannel;
import org.jgroups.protocols.TP;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;

/**
 * A channel whose protocols are configured entirely in code. JGroups' own constructor scans the annotations of every
 * protocol to inject addresses and system properties. That takes a tenth of the startup time and lets the environment
 * alter the stack.
 */
final class CodedChannel extends JChannel {
    /**
     * Creates the channel.
     *
     * @param protocols the protocols from bottom to top
     */
    CodedChannel(Protocol... protocols) throws Exception {
        super(false);
        prot_stack = new ConnectedStack().setChannel(this);
        for (Protocol protocol : protocols) {
            prot_stack.addProtocol(protocol);
        }
        prot_stack.init();
    }

    private static final class ConnectedStack extends ProtocolStack {
        @Override
        public void init() throws Exception {
            setDownProtocol(top_prot);
            TP transport = getTransport();
            transport.init();
            // Initialize the transport's components that have their own lifecycle. The other protocols have no such
            // components.
            transport.getThreadPool().init();
            transport.getAsyncExecutor().init();
            for (Protocol above = transport.getUpProtocol(); above != this; above = above.getUpProtocol()) {
                above.init();
            }
        }
    }
}
