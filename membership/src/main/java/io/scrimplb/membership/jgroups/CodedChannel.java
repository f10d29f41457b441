package io.scrimplb.membership.jgroups;

import org.jgroups.JChannel;
import org.jgroups.protocols.TP;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;

/**
 * A JGroups channel whose protocols are configured only in code. A standard channel also scans each protocol for
 * annotated settings, and lets system properties override them. We do not want such overrides, and the scan would take
 * a tenth of our startup time.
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
