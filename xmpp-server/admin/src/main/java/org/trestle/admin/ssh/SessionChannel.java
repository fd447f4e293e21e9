package org.trestle.admin.ssh;

import java.io.IOException;
import org.apache.sshd.common.channel.Channel;
import org.apache.sshd.common.session.Session;
import org.apache.sshd.server.channel.ChannelSession;
import org.apache.sshd.server.channel.ChannelSessionFactory;

/**
 * A session channel that sends the exit status before EOF. The library uses the opposite order, so a client that closes
 * the channel quickly would miss the status.
 */
final class SessionChannel extends ChannelSession {
    static final ChannelSessionFactory FACTORY = new ChannelSessionFactory() {
        @Override
        public Channel createChannel(Session session) {
            return new SessionChannel();
        }
    };

    @Override
    protected void closeShell(int code, boolean immediately) throws IOException {
        if (!isClosing()) {
            sendExitStatus(code);
        }
        super.closeShell(code, immediately);
    }
}
