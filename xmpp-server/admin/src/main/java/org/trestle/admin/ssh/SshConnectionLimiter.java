package org.trestle.admin.ssh;

import java.io.IOException;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.sshd.common.SshConstants;
import org.apache.sshd.common.channel.Channel;
import org.apache.sshd.common.channel.ChannelListener;
import org.apache.sshd.common.session.Session;
import org.apache.sshd.common.session.SessionListener;
import org.apache.sshd.server.session.ServerSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.IpRateLimitKey;
import org.trestle.xmpp.stream.LoginListener;

/**
 * Limits the SSH connections and their channels. When a limit is reached, it closes a connection of the address or
 * account that uses the largest share. Unauthenticated peers or one account's idle sessions therefore cannot lock
 * operators out.
 */
final class SshConnectionLimiter implements SessionListener, ChannelListener {
    private static final Logger log = LoggerFactory.getLogger(SshConnectionLimiter.class);

    static final int MAX_AUTHENTICATED = 32;
    static final int MAX_UNAUTHENTICATED = 32;
    static final int MAX_UNAUTHENTICATED_PER_ADDRESS = 8;

    /** The limit on shells, commands and transfers, each of which has a thread. */
    static final int MAX_OPEN_CHANNELS = 32;

    private final LoginListener journal;
    /** All connections, oldest first. */
    private final Queue<Session> all = new ConcurrentLinkedQueue<>();

    private final Queue<Channel> channels = new ConcurrentLinkedQueue<>();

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
        } else if (unauthenticated.size() > MAX_UNAUTHENTICATED) {
            evictFromLargestShare(
                    unauthenticated,
                    session,
                    SshConnectionLimiter::address,
                    Comparator.comparing(Session::getAuthTimeoutStart));
        }
    }

    @Override
    public void channelOpenSuccess(Channel channel) {
        channels.add(channel);
        List<Session> holders =
                channels.stream().map(Channel::getSession).filter(all::contains).toList();
        if (holders.size() > MAX_OPEN_CHANNELS) {
            evictIdlest(holders, channel.getSession());
        }
    }

    @Override
    public void channelClosed(Channel channel, @Nullable Throwable reason) {
        channels.remove(channel);
    }

    private void evictIdlest(List<Session> holders, Session spared) {
        evictFromLargestShare(
                holders, spared, Session::getUsername, Comparator.comparing(Session::getIdleTimeoutStart));
    }

    /**
     * Closes one connection of the address or account that uses the largest share of a limited resource, such as
     * connections or channels.
     *
     * @param holders the connections, oldest first; each appears once for every unit of the resource that it uses
     * @param preference breaks ties between connections; the first in this order is closed
     */
    private void evictFromLargestShare(
            List<Session> holders, Session spared, Function<Session, String> owner, Comparator<Session> preference) {
        Map<String, Long> shares = holders.stream().collect(Collectors.groupingBy(owner, Collectors.counting()));
        holders.stream()
                .filter(each -> !each.equals(spared))
                .min(Comparator.<Session>comparingLong(each -> -shares.getOrDefault(owner.apply(each), 0L))
                        .thenComparing(preference))
                .ifPresent(this::evict);
    }

    private void evict(Session session) {
        all.remove(session);
        disconnect(session, "too many SSH connections to this node; this one was closed to admit another");
    }

    private static String address(Session session) {
        InetAddress address = SshAuthenticator.peer((ServerSession) session).getAddress();
        return address == null ? "" : IpRateLimitKey.of(address);
    }

    @Override
    public void sessionEvent(Session session, Event event) {
        if (event == Event.Authenticated) {
            journal.admitted(SshAuthenticator.peer((ServerSession) session), session.getUsername(), true);
            List<Session> authenticated =
                    all.stream().filter(Session::isAuthenticated).toList();
            if (authenticated.size() > MAX_AUTHENTICATED) {
                evictIdlest(authenticated, session);
            }
        }
    }

    @Override
    public void sessionClosed(Session session) {
        channels.removeIf(channel -> session.equals(channel.getSession()));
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
        } catch (IOException failure) {
            log.debug("ssh: {}", failure.getMessage());
        }
    }
}
