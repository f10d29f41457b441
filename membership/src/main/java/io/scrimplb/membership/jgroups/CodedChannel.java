package io.scrimplb.membership.jgroups;

import org.jgroups.JChannel;
import org.jgroups.protocols.TP;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;

/**
 * A JGroups channel that skips annotation-based configuration. Scanning the annotations would take a tenth of our
 * startup time. It would also let system properties alter the protocol stack.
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
            // The transport is the only protocol whose components must be initialized separately.
            transport.getThreadPool().init();
            transport.getAsyncExecutor().init();
            for (Protocol above = transport.getUpProtocol(); above != this; above = above.getUpProtocol()) {
                above.init();
            }
        }
    }
}
