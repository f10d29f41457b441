package io.scrimplb.membership.jgroups;

import org.jgroups.JChannel;
import org.jgroups.protocols.TP;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;

/**
 * A channel whose protocols get all their settings from our code. JGroups' own constructor reads the annotations of all their fields and
 * methods, to fill in addresses and system properties. That takes a tenth of a process's start, and lets the environment change the stack.
 */
final class CodedChannel extends JChannel {
    /** @param protocols bottom to top */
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
            // The parts of a transport that have a life cycle of their own. Other protocols have none.
            transport.getThreadPool().init();
            transport.getAsyncExecutor().init();
            for (Protocol above = transport.getUpProtocol(); above != this; above = above.getUpProtocol()) {
                above.init();
            }
        }
    }
}
