package org.trestle.node.ssh;

import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.sshd.common.SshConstants;
import org.apache.sshd.common.session.Session;
import org.apache.sshd.common.session.SessionListener;
import org.apache.sshd.server.session.ServerSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.attempts.AddressKey;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.StreamCounters.Event;

/** Limits the SSH connections. At a limit the oldest unauthenticated one is closed, so that idle peers cannot lock operators out. */
final class SshConnectionLimiter implements SessionListener {
    private static final Logger log = LoggerFactory.getLogger(SshConnectionLimiter.class);

    /** The connection limits: in total, unauthenticated, and unauthenticated per address. */
    static final int MAX_CONNECTIONS = 64;

    static final int MAX_UNAUTHENTICATED = 32;
    static final int MAX_UNAUTHENTICATED_PER_ADDRESS = 8;

    private final LoginListener journal;
    /** All connections, oldest first. */
    private final Queue<Session> all = new ConcurrentLinkedQueue<>();

    SshConnectionLimiter(LoginListener journal) {
        this.journal = journal;
    }

    @Override
    public void sessionCreated(Session session) {
        all.add(session);
        List<Session> unauthenticated =
                all.stream().filter(each -> !each.isAuthenticated()).toList();
        List<Session> sameAddress = unauthenticated.stream()
                .filter(each -> address(each).equals(address(session)))
                .toList();
        if (sameAddress.size() > MAX_UNAUTHENTICATED_PER_ADDRESS) {
            evict(sameAddress.get(0));
        } else if (!unauthenticated.isEmpty()
                && (all.size() > MAX_CONNECTIONS || unauthenticated.size() > MAX_UNAUTHENTICATED)) {
            evict(unauthenticated.get(0));
        }
    }

    private void evict(Session session) {
        all.remove(session);
        disconnect(session, "too many connections to this node; try again in a moment");
    }

    private static String address(Session session) {
        InetAddress address = SshAuthenticator.peer((ServerSession) session).getAddress();
        return address == null ? "" : AddressKey.of(address);
    }

    @Override
    public void sessionEvent(Session session, Event event) {
        if (event == Event.Authenticated) {
            journal.admitted(SshAuthenticator.peer((ServerSession) session), session.getUsername(), true);
        }
    }

    @Override
    public void sessionClosed(Session session) {
        all.remove(session);
    }

    /** Disconnects accounts that have lost SSH access. */
    void disconnectRevoked(SshAccounts callers) {
        for (Session session : all) {
            if (session.isAuthenticated() && callers.find(session.getUsername()) == null) {
                disconnect(session, "this account no longer has SSH access");
            }
        }
    }

    private static void disconnect(Session session, String reason) {
        try {
            session.disconnect(SshConstants.SSH2_DISCONNECT_BY_APPLICATION, reason);
        } catch (IOException gone) {
            log.debug("ssh: {}", gone.getMessage());
        }
    }
}
