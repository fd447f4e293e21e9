package org.trestle.deploy;

import org.jivesoftware.smack.StanzaCollector;
import org.jivesoftware.smack.filter.StanzaFilter;
import org.jivesoftware.smack.packet.Presence;
import org.jivesoftware.smack.packet.Stanza;
import org.jivesoftware.smack.tcp.XMPPTCPConnection;
import org.jivesoftware.smack.tcp.XMPPTCPConnectionConfiguration;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.jspecify.annotations.Nullable;
import org.jxmpp.jid.EntityBareJid;

/**
 * Delays a test that waited for a presence until Smack's listeners have received it too. Smack wakes the test first,
 * which could then count events too early, remove the listeners, or take a lock that they need. No stanza is changed,
 * dropped or reordered.
 */
public final class SinttestConnection extends XMPPTCPConnection {
    /** The framework creates its connections on the thread that runs the tests. */
    private final Thread tests = Thread.currentThread();

    private volatile @Nullable Presence dispatching;

    public SinttestConnection(XMPPTCPConnectionConfiguration configuration) {
        super(configuration);
    }

    @Override
    protected void invokeStanzaCollectorsAndNotifyRecvListeners(Stanza stanza) {
        dispatching = stanza instanceof Presence presence && presence.getFrom() != null ? presence : null;
        try {
            super.invokeStanzaCollectorsAndNotifyRecvListeners(stanza);
        } finally {
            dispatching = null;
        }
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
