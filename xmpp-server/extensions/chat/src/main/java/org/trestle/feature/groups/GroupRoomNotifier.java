package org.trestle.feature.groups;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.xmpp.feature.MessageStorageHooks;
import org.trestle.xmpp.route.RouteHooks;

/**
 * Reports the messages in the rooms of groups as stored for the members, so that their devices without a session get a push
 * notification. While a room waits for the executor, only its latest message is kept. Thread-safe.
 */
final class GroupRoomNotifier implements RoomListener {
    private final Tables tables;
    private final MessageStorageHooks hooks;
    private final RouteHooks routing;
    private final Executor executor;
    private final Map<BareJid, Pending> pending = new ConcurrentHashMap<>();

    /** @param author null for a message from the room itself */
    private record Pending(
            Message message, Jid from, @Nullable Jid author) {}

    /** @param executor gets at most one task for each room; if it is full, the notification is dropped */
    GroupRoomNotifier(Tables tables, MessageStorageHooks hooks, RouteHooks routing, Executor executor) {
        this.routing = routing;
        this.tables = tables;
        this.hooks = hooks;
        this.executor = executor;
    }

    @Override
    public void onMessage(BareJid room, @Nullable Occupant author, byte[] content) {
        if (tables.get(RoomGroups.TABLE, room.toString()) == null) {
            return;
        }
        Jid from = author == null ? room : Jid.of(room + "/" + author.nick());
        Message message = new Message(Message.Type.GROUPCHAT, null, from, null, null, Payload.of(content));
        // A chat state or a receipt must not replace a message that is worth a notification.
        boolean hasContent = message.children().stream()
                .anyMatch(child -> Set.of("body", "encrypted", "openpgp").contains(child.name()));
        if (hasContent
                && pending.put(
                                room,
                                new Pending(
                                        message,
                                        from,
                                        author == null ? null : author.jid().bare()))
                        == null) {
            try {
                executor.execute(() -> notifyMembers(room));
            } catch (RejectedExecutionException full) {
                pending.remove(room);
            }
        }
    }

    private void notifyMembers(BareJid room) {
        Pending latest = pending.remove(room);
        Row row = tables.get(RoomStore.ROOMS, room.toString());
        if (latest == null || row == null) {
            return;
        }
        Room.decode(row).affiliations().forEach((member, affiliation) -> {
            if (affiliation.atLeast(Affiliation.MEMBER)
                    && Jid.of(member) instanceof BareJid account
                    && !account.equals(latest.author())
                    && !routing.blocks(account, latest.from())) {
                hooks.stored(account, latest.message(), false);
            }
        });
    }
}
