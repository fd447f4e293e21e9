package org.trestle.deploy.clients;

import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jivesoftware.smack.ConnectionListener;
import org.jivesoftware.smack.SmackException.NoResponseException;
import org.jivesoftware.smack.SmackException.NotConnectedException;
import org.jivesoftware.smack.StanzaCollector;
import org.jivesoftware.smack.StanzaListener;
import org.jivesoftware.smack.XMPPConnection;
import org.jivesoftware.smack.XMPPException.XMPPErrorException;
import org.jivesoftware.smack.filter.StanzaFilter;
import org.jivesoftware.smack.packet.IQ;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.Presence;
import org.jivesoftware.smack.packet.Stanza;
import org.jivesoftware.smack.packet.TopLevelStreamElement;
import org.jivesoftware.smack.roster.packet.RosterPacket;
import org.jivesoftware.smack.roster.packet.RosterPacket.ItemType;
import org.jivesoftware.smack.tcp.XMPPTCPConnection;
import org.jivesoftware.smack.tcp.XMPPTCPConnectionConfiguration;
import org.jivesoftware.smackx.iqprivate.PrivateDataManager;
import org.jivesoftware.smackx.iqprivate.packet.DefaultPrivateData;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.jivesoftware.smackx.omemo.OmemoManager;
import org.jivesoftware.smackx.omemo.util.OmemoConstants;
import org.jspecify.annotations.Nullable;
import org.jxmpp.jid.EntityBareJid;

/**
 * Delays a test that waited for a presence until Smack's listeners have received it too. Smack wakes the test first,
 * which could then count events too early, remove the listeners, or take a lock that they need. No stanza is changed,
 * dropped or reordered.
 *
 * <p>It also works around two faults that make {@code OmemoMamDecryptionTest} depend on timing. That test queries the
 * recipient's archive without waiting for the message to arrive. And {@code OmemoManager} cannot remove its listener, because it
 * passes a new method reference each time, so the listener uses up the key with which the test wants to decrypt the archived copy.
 *
 * <p>The roster tests remove a contact, and then take the contact's next presence for the result of their own request. The removal
 * causes presence too (RFC 6121 2.5.2), and nothing orders that before the answer on the other connection.
 */
public final class SinttestConnection extends XMPPTCPConnection {
    /** The OMEMO messages that a test has sent and that no connection has received yet, by their ID. */
    private static final Map<String, CountDownLatch> IN_FLIGHT = new ConcurrentHashMap<>();

    private static final List<SinttestConnection> ALL = new CopyOnWriteArrayList<>();

    /** The framework creates its connections on the thread that runs the tests. */
    private final Thread tests = Thread.currentThread();

    private final List<StanzaListener> omemoListeners = new CopyOnWriteArrayList<>();
    private volatile @Nullable Presence dispatching;

    public SinttestConnection(XMPPTCPConnectionConfiguration configuration) {
        super(configuration);
        ALL.add(this);
    }

    /**
     * Smack answers roster pushes on another thread. If it disconnects meanwhile, the answer or its {@code <r/>} stays in the writer's
     * queue, and precedes the stream header of the next connection. Prosody rejects such a stream too. This waits for that thread, and
     * empties the queue before a new session.
     */
    static void discardLateAnswers(XMPPConnection connection) {
        if (!(connection instanceof XMPPTCPConnection tcp)) {
            return;
        }
        tcp.addConnectionListener(new ConnectionListener() {
            @Override
            public void connecting(XMPPConnection same) {
                CompletableFuture<Void> answered = new CompletableFuture<>();
                ASYNC_BUT_ORDERED.performAsyncButOrdered(tcp, () -> answered.complete(null));
                answered.join();
                if (!tcp.isSmResumptionPossible()) {
                    ((Queue<?>) field(field(tcp, XMPPTCPConnection.class, "packetWriter"), PacketWriter.class, "queue"))
                            .clear();
                }
            }
        });
    }

    private static Object field(Object owner, Class<?> declaringClass, String name) {
        try {
            Field field = declaringClass.getDeclaredField(name);
            field.setAccessible(true);
            return field.get(owner);
        } catch (ReflectiveOperationException changed) {
            throw new LinkageError("this version of Smack has no field " + name, changed);
        }
    }

    @Override
    @SuppressWarnings("TypeParameterUnusedInFormals") // Smack declares the method.
    public <I extends IQ> I sendIqRequestAndWaitForResponse(IQ request)
            throws NoResponseException, XMPPErrorException, NotConnectedException, InterruptedException {
        I response = super.sendIqRequestAndWaitForResponse(request);
        if (request instanceof RosterPacket roster
                && roster.getRosterItems().stream().anyMatch(item -> item.getItemType() == ItemType.remove)) {
            for (SinttestConnection other : ALL) {
                if (other.isAuthenticated() && !other.equals(this)) {
                    // This write follows the removal in the log, so its answer follows the removal's presence.
                    PrivateDataManager.getInstanceFor(other)
                            .setPrivateData(new DefaultPrivateData("barrier", "urn:trestle:test"));
                }
            }
        }
        return response;
    }

    @Override
    protected void invokeStanzaCollectorsAndNotifyRecvListeners(Stanza stanza) {
        dispatching = stanza instanceof Presence presence && presence.getFrom() != null ? presence : null;
        try {
            super.invokeStanzaCollectorsAndNotifyRecvListeners(stanza);
        } finally {
            dispatching = null;
        }
        CountDownLatch received = stanza.getStanzaId() == null ? null : IN_FLIGHT.remove(stanza.getStanzaId());
        if (received != null) {
            received.countDown();
        }
    }

    @Override
    protected void sendInternal(TopLevelStreamElement element) throws NotConnectedException, InterruptedException {
        CountDownLatch received = null;
        if (element instanceof Message message
                && tests.equals(Thread.currentThread())
                && message.getStanzaId() != null
                && message.hasExtension("encrypted", OmemoConstants.OMEMO_NAMESPACE_V_AXOLOTL)) {
            received = new CountDownLatch(1);
            IN_FLIGHT.put(message.getStanzaId(), received);
        }
        super.sendInternal(element);
        if (received != null && !received.await(getReplyTimeout(), TimeUnit.MILLISECONDS)) {
            throw new IllegalStateException("an OMEMO message was not delivered");
        }
    }

    private static boolean isOmemoListener(StanzaListener listener) {
        return listener.getClass().getNestHost().equals(OmemoManager.class);
    }

    @Override
    public void addAsyncStanzaListener(StanzaListener listener, StanzaFilter filter) {
        super.addAsyncStanzaListener(listener, filter);
        if (isOmemoListener(listener)) {
            omemoListeners.add(listener);
        }
    }

    @Override
    public boolean removeAsyncStanzaListener(StanzaListener listener) {
        if (isOmemoListener(listener)) {
            omemoListeners.forEach(super::removeAsyncStanzaListener);
            omemoListeners.clear();
        }
        return super.removeAsyncStanzaListener(listener);
    }

    /** This is the last call before a collector returns its result. */
    @Override
    public void removeStanzaCollector(StanzaCollector collector) {
        super.removeStanzaCollector(collector);
        Presence answer = dispatching;
        StanzaFilter awaited = collector.getStanzaFilter();
        if (answer == null || !tests.equals(Thread.currentThread()) || awaited == null || !awaited.accept(answer)) {
            return;
        }
        EntityBareJid from = answer.getFrom().asEntityBareJidIfPossible();
        if (from == null) {
            return;
        }
        Object room = MultiUserChatManager.getInstanceFor(this).getMultiUserChat(from);
        try {
            while (answer.equals(dispatching)) {
                // Waiting releases these two locks, which the test may hold, to the reader and the listeners.
                synchronized (collector) {
                    collector.wait(1);
                }
                synchronized (room) {
                    room.wait(1);
                }
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }
}
