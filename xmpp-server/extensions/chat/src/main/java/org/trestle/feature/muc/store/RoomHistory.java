package org.trestle.feature.muc.store;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.feature.muc.model.ArchivedMessage;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.HistoryRequest;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Retraction;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEvent.GroupMessage;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.feature.muc.occupantid.OccupantIds;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.archive.ArchiveIds;

/** Builds the discussion history (XEP-0045 7.2.13) and the archive of a room for individual readers. */
public final class RoomHistory {
    /**
     * A message in a room's history. {@code version} is its log index. {@code key} is the key of its row, or empty if
     * the entry is the tombstone of a retracted message.
     */
    private record Entry(String key, long version, String id, HistoryEntry stored) {
        boolean isTombstone() {
            return key.isEmpty();
        }
    }

    private final RoomStore store;

    public RoomHistory(RoomStore store) {
        this.store = store;
    }

    /**
     * Builds the groupchat message, without a recipient, for an event that is being applied from the log. If the room
     * has an archive but this message is not stored in it, the message gets no stanza ID. Clients resume archive
     * queries from the last ID that they received, so that ID must exist in the archive.
     */
    public Message liveMessage(LiveRoom live, GroupMessage event, Row row, String archiveId) {
        if (!archiveId.isEmpty()) {
            return message(live, event, archiveId);
        }
        if (RoomStore.isTransient(row.key()) && store.archive().isEnabled(live)) {
            return message(live, event, "");
        }
        return message(live, event, id(row.version()));
    }

    /** Notes a new message on every node. If only the history has it, the archive must import the history again. */
    public void noteMessage(LiveRoom live, Row row, String archiveId) {
        if (archiveId.isEmpty() && !RoomStore.isTransient(row.key())) {
            store.archive().forgetImport(live.address());
        }
    }

    private static String id(long version) {
        return Long.toString(version, Character.MAX_RADIX);
    }

    private static String id(long version, String key) {
        return id(version) + "-" + key.substring(key.indexOf('/') + 1);
    }

    private static Message message(LiveRoom live, GroupMessage event, String id, Element... more) {
        List<Element> added = new ArrayList<>();
        if (!id.isEmpty()) {
            added.add(Element.of("stanza-id", MucElements.STANZA_ID)
                    .attribute("by", live.address().toString())
                    .attribute("id", id)
                    .build());
        }
        if (!event.occupant().isEmpty()) {
            added.add(OccupantIds.element(event.occupant()));
        }
        added.addAll(List.of(more));
        return new Message(
                Message.Type.GROUPCHAT,
                null,
                event.nick().isEmpty() ? live.address() : live.occupantJid(event.nick()),
                event.id().isEmpty() ? null : event.id(),
                event.lang().isEmpty() ? null : event.lang(),
                MucElements.with(event.content(), added.toArray(Element[]::new)));
    }

    /** Returns all messages in the room's history, including the tombstones of retracted messages, oldest first. */
    private List<Entry> all(LiveRoom live) {
        List<Entry> all = new ArrayList<>();
        List<Row> rows = store.history(live);
        Map<Long, Integer> rowsPerIndex = new HashMap<>();
        rows.forEach(row -> rowsPerIndex.merge(row.version(), 1, Integer::sum));
        for (Row row : rows) {
            // A message's ID is derived from its log index. Messages that were restored from a backup all share one
            // index, so their IDs also depend on the row key.
            boolean shared = rowsPerIndex.getOrDefault(row.version(), 0) > 1;
            String id = shared ? id(row.version(), row.key()) : id(row.version());
            HistoryEntry stored = HistoryEntry.decode(row.value());
            all.add(new Entry(
                    row.key(), row.version(), stored.archiveId().isEmpty() ? id : stored.archiveId(), stored));
            HistoryEntry.Tombstone gone = stored.tombstone();
            if (gone != null && !shared && gone.version() < row.version()) {
                all.add(new Entry("", gone.version(), gone.id(), gone.remains()));
            }
        }
        all.sort(Comparator.comparingLong(Entry::version)
                .thenComparingLong(each -> each.stored().message().at()));
        return all;
    }

    /** Returns a modifiable copy of the stored messages by the keys of their rows, oldest first. */
    public Map<String, HistoryEntry> entries(LiveRoom live) {
        Map<String, HistoryEntry> entries = new LinkedHashMap<>();
        all(live).stream().filter(each -> !each.isTombstone()).forEach(each -> entries.put(each.key(), each.stored()));
        return entries;
    }

    /** Returns whether one of the stored messages is from this user's account. */
    public boolean hasMessageFrom(LiveRoom live, Jid user) {
        return store.history(live).stream()
                .map(row -> HistoryEntry.decode(row.value()).sender())
                .anyMatch(sender -> !sender.isEmpty() && Jid.of(sender).bare().equals(user.bare()));
    }

    /** Adds the deletion of these {@linkplain #entries entries} to {@code change}, unless it already evicts them. */
    public void delete(Change.Builder change, List<String> keys) {
        List<String> written = change.build().ops().stream().map(Change.Op::key).toList();
        keys.stream().filter(key -> !written.contains(key)).forEach(key -> change.delete(RoomStore.EVENTS, key));
    }

    /**
     * Returns the history messages that were not archived when they were sent. The map is keyed by message ID and
     * ordered oldest first.
     */
    Map<String, HistoryEntry> unarchived(LiveRoom live) {
        Room room = live.room();
        List<Entry> all = all(live);
        Map<String, HistoryEntry> unarchived = new LinkedHashMap<>();
        all.stream()
                .skip(Math.max(0, all.size() - (room == null ? 0 : room.config().historyLength())))
                .filter(each -> each.stored().archiveId().isEmpty()
                        && (!each.isTombstone() || !ArchiveIds.isGenerated(each.id())))
                .forEach(each -> unarchived.put(each.id(), each.stored()));
        return unarchived;
    }

    /**
     * Returns the most recent messages, up to the room's history length. Messages are omitted if the room's rules
     * currently hide their sender from the reader.
     */
    private List<Entry> visibleTo(LiveRoom live, Jid reader) {
        Room room = live.room();
        RoomRules rules = store.rules(live);
        List<Entry> all = all(live);
        return all.stream()
                .skip(Math.max(0, all.size() - (room == null ? 0 : room.config().historyLength())))
                .filter(each -> sees(rules, live.address(), reader, each.stored()))
                .toList();
    }

    private static boolean sees(RoomRules rules, BareJid room, Jid reader, HistoryEntry stored) {
        if (rules.equals(RoomRules.DEFAULT) || stored.message().nick().isEmpty()) {
            return true;
        }
        // If the sender's JID was not stored, use the room's JID in its place. The room rules treat that JID as a user
        // without privileges.
        Jid sender = stored.sender().isEmpty() ? room : Jid.of(stored.sender());
        return sender.equals(reader) || rules.sees(room, reader, sender);
    }

    /** Returns the history for a joining occupant, oldest first. */
    public List<Stanza> since(LiveRoom live, Occupant to, HistoryRequest wanted) {
        List<Stanza> last = new ArrayList<>();
        List<Entry> all = wanted.stanzas() == 0 || wanted.chars() == 0 ? List.of() : visibleTo(live, to.jid());
        int chars = 0;
        for (int i = all.size() - 1; i >= 0 && last.size() < wanted.stanzas(); i--) {
            Entry entry = all.get(i);
            if (entry.isTombstone()) {
                continue;
            }
            GroupMessage event = entry.stored().message();
            Message message = message(live, event, entry.id(), MucElements.delay(live.address(), event.at()))
                    .withTo(to.jid());
            chars += wanted.chars() == Integer.MAX_VALUE ? 0 : chars(message);
            if (event.at() < wanted.since() || chars > wanted.chars()) {
                break;
            }
            last.add(0, message);
        }
        return last;
    }

    private static int chars(Message message) {
        ByteBuf xml = Unpooled.buffer();
        message.encode(xml);
        return xml.toString(StandardCharsets.UTF_8).length();
    }

    /**
     * Returns the room's history as archive results, oldest first. A message that was sent while the room was
     * semi-anonymous includes its sender's real JID only if {@code moderates} is true.
     */
    public List<ArchivedMessage> archive(LiveRoom live, Room room, Jid reader, boolean moderates) {
        return visibleTo(live, reader).stream()
                .map(each ->
                        archived(live, room, each.id(), withoutHiddenSender(live, reader, each.stored()), moderates))
                .toList();
    }

    private HistoryEntry withoutHiddenSender(LiveRoom live, Jid reader, HistoryEntry stored) {
        return stored.sender().isEmpty()
                        || store.rules(live).seesPresence(live.address(), reader, Jid.of(stored.sender()))
                ? stored
                : new HistoryEntry(stored.message(), "", false, stored.tombstone(), stored.archiveId());
    }

    /**
     * Converts one stored message into an archive result. The sender's real JID is included if {@code moderates} is
     * true, or if the room is non-anonymous and was so when the message was sent.
     */
    public static ArchivedMessage archived(
            LiveRoom live, Room room, String id, HistoryEntry stored, boolean moderates) {
        boolean showJid = moderates || (room.config().nonAnonymous() && stored.nonAnonymous());
        GroupMessage event = stored.message();
        String sender = stored.sender();
        Instant at = Instant.ofEpochMilli(event.at());
        if (!showJid || sender.isEmpty()) {
            return new ArchivedMessage(id, at, null, message(live, event, id));
        }
        Element userElement = MucElements.user(
                Element.of("item", MucElements.USER).attribute("jid", sender).build(), List.of(), null);
        return new ArchivedMessage(id, at, Jid.of(sender), message(live, event, id, userElement));
    }

    /**
     * Retracts a message. This also works for a message that is no longer in the room's history, because clients may
     * still display it. Nothing is written if the message is known to be retracted already.
     *
     * @param archived the message from the room's persistent archive, or null if it is not there
     */
    public void retract(
            Change.Builder change, LiveRoom live, Room room, Retraction retraction, @Nullable HistoryEntry archived)
            throws RoomException {
        GroupMessage notice = new GroupMessage(
                "",
                "",
                "",
                retraction.id(),
                "",
                retraction.notice().bytes(),
                retraction.at().toEpochMilli());
        Entry target = all(live).stream()
                .filter(each -> each.id().equals(retraction.target())
                        || id(each.version(), each.key()).equals(retraction.target()))
                .findFirst()
                .orElse(null);
        if ((target != null && target.isTombstone()) || (archived != null && isTombstone(archived))) {
            return;
        }
        HistoryEntry original = target == null ? archived : target.stored();
        RoomException.when(
                original != null && original.message().nick().isEmpty(),
                Condition.NOT_ALLOWED,
                "messages from the room itself cannot be retracted");
        if (archived != null) {
            store.archive()
                    .replace(
                            change,
                            live,
                            room,
                            retraction.target(),
                            archived.with(retraction.tombstone().bytes()));
        }
        if (target == null) {
            RoomException.when(
                    archived == null && !isPast(live, retraction.target()),
                    Condition.ITEM_NOT_FOUND,
                    "this room has no message with this ID");
            HistoryEntry entry = store.archive().add(change, live, new HistoryEntry(notice, "", false, null), null);
            store.publishMessage(change, live, entry, RoomEventSourceStanza.NONE);
        } else {
            HistoryEntry left = target.stored().with(retraction.tombstone().bytes());
            HistoryEntry.Tombstone tombstone = new HistoryEntry.Tombstone(target.version(), target.id(), left);
            HistoryEntry entry =
                    store.archive().add(change, live, new HistoryEntry(notice, "", false, tombstone), null);
            store.replaceMessage(change, live, entry, target.key());
        }
    }

    /**
     * Returns whether the entry is the tombstone of a retracted message. Occupants cannot forge a tombstone, because
     * the room removes the {@code retracted} element from their messages.
     */
    private static boolean isTombstone(HistoryEntry entry) {
        return Payload.of(entry.message().content()).hasChild("retracted", "urn:xmpp:message-retract:1");
    }

    private boolean isPast(LiveRoom live, String id) {
        try {
            long version = Long.parseLong(id, Character.MAX_RADIX);
            return version > 0 && version <= store.latest(live) && id(version).equals(id);
        } catch (NumberFormatException failure) {
            return false;
        }
    }
}
