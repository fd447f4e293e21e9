package org.trestle.admin.ssh;

import org.apache.sshd.common.io.IoSession;
import org.apache.sshd.common.util.Readable;
import org.apache.sshd.server.ServerFactoryManager;
import org.apache.sshd.server.session.ServerSessionImpl;
import org.apache.sshd.server.session.SessionFactory;

/**
 * An SSH session that accepts only a limited amount of input before authentication. This also bounds the replies that
 * the SSH library queues, without any limit of its own, for a peer that never reads them.
 */
final class PreAuthLimitedSshSession extends ServerSessionImpl {
    /** The input limit before the login, which is enough for a key exchange and ten attempts with large keys. */
    static final int MAX_BYTES_BEFORE_LOGIN = 64 * 1024;

    private long receivedBeforeLogin;

    private PreAuthLimitedSshSession(ServerFactoryManager server, IoSession connection) throws Exception {
        super(server, connection);
    }

    static SessionFactory factory(ServerFactoryManager manager) {
        return new SessionFactory(manager) {
            @Override
            protected ServerSessionImpl doCreateSession(IoSession connection) throws Exception {
                return new PreAuthLimitedSshSession(manager, connection);
            }
        };
    }

    @Override
    public void messageReceived(Readable buffer) throws Exception {
        if (!isAuthenticated()) {
            receivedBeforeLogin += buffer.available();
            if (receivedBeforeLogin > MAX_BYTES_BEFORE_LOGIN) {
                close(true);
                return;
            }
        }
        super.messageReceived(buffer);
    }
}
