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
import org.trestle.auth.attempts.Subscriber;
import org.trestle.xmpp.stream.LoginWatch;
import org.trestle.xmpp.stream.StreamCounters.Event;

/** Limits the SSH connections. At a limit the oldest unauthenticated one is closed, so that idle peers cannot lock operators out. */
final class SshGuests implements SessionListener {
    private static final Logger log = LoggerFactory.getLogger(SshGuests.class);

    /** The connection limits: in total, unauthenticated, and unauthenticated per address. */
    static final int MOST = 64;

    static final int MOST_STRANGERS = 32;
    static final int MOST_STRANGERS_OF_ADDRESS = 8;

    private final LoginWatch journal;
    /** All connections, oldest first. */
    private final Queue<Session> all = new ConcurrentLinkedQueue<>();

    SshGuests(LoginWatch journal) {
        this.journal = journal;
    }

    @Override
    public void sessionCreated(Session session) {
        all.add(session);
        List<Session> strangers =
                all.stream().filter(each -> !each.isAuthenticated()).toList();
        List<Session> neighbours = strangers.stream()
                .filter(each -> address(each).equals(address(session)))
                .toList();
        if (neighbours.size() > MOST_STRANGERS_OF_ADDRESS) {
            displace(neighbours.get(0));
        } else if (!strangers.isEmpty() && (all.size() > MOST || strangers.size() > MOST_STRANGERS)) {
            displace(strangers.get(0));
        }
    }

    private void displace(Session session) {
        all.remove(session);
        end(session, "too many connections to this node; try again in a moment");
    }

    private static String address(Session session) {
        InetAddress address = SshLogins.peer((ServerSession) session).getAddress();
        return address == null ? "" : Subscriber.of(address);
    }

    @Override
    public void sessionEvent(Session session, Event event) {
        if (event == Event.Authenticated) {
            journal.admitted(SshLogins.peer((ServerSession) session), session.getUsername(), true);
        }
    }

    @Override
    public void sessionClosed(Session session) {
        all.remove(session);
    }

    /** Disconnects accounts that have lost SSH access. */
    void keepOnly(SshCallers callers) {
        for (Session session : all) {
            if (session.isAuthenticated() && callers.find(session.getUsername()) == null) {
                end(session, "this account no longer has SSH access");
            }
        }
    }

    private static void end(Session session, String words) {
        try {
            session.disconnect(SshConstants.SSH2_DISCONNECT_BY_APPLICATION, words);
        } catch (IOException gone) {
            log.debug("ssh: {}", gone.getMessage());
        }
    }
}
