package org.trestle.feature.muc;

import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;
import org.trestle.feature.muc.commit.RoomCommitter.Decision;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.RoomEvent.GroupMessage;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.protocol.RoomStanzaDispatcher;
import org.trestle.feature.muc.store.QuotaCheckingRoomWriter;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** Carries out an operator's actions with the rules and the events of an owner's request. Thread-safe. */
final class LiveRoomOperatorActions implements RoomOperatorActions {
    private final RoomStore store;
    private final RoomStanzaDispatcher requests;
    private final QuotaCheckingRoomWriter writer;
    private final Timers timers;

    LiveRoomOperatorActions(
            RoomStore store, RoomStanzaDispatcher requests, QuotaCheckingRoomWriter writer, Timers timers) {
        this.store = store;
        this.requests = requests;
        this.writer = writer;
        this.timers = timers;
    }

    @Override
    public CompletionStage<?> affiliate(BareJid room, Jid user, Affiliation affiliation, String reason) {
        return commit(() -> requests.affiliate(existing(room), user, affiliation, reason));
    }

    @Override
    public CompletionStage<?> create(BareJid room, @Nullable BareJid owner, Map<String, String> settings) {
        return commit(() -> requests.create(store.at(room), owner, settings));
    }

    @Override
    public CompletionStage<?> configure(BareJid room, Map<String, String> settings) {
        return commit(() -> requests.configure(existing(room), settings));
    }

    @Override
    public CompletionStage<?> send(BareJid room, String text) {
        byte[] content = Payload.of(
                        Element.of("body", Namespaces.CLIENT).text(text).build())
                .bytes();
        GroupMessage message = new GroupMessage(
                "",
                "",
                "",
                UUID.randomUUID().toString(),
                "",
                content,
                timers.now().toEpochMilli());
        return commit(() -> {
                    LiveRoom live = existing(room);
                    Change.Builder change = Change.of();
                    HistoryEntry entry =
                            store.archive().add(change, live, new HistoryEntry(message, "", false, null), null);
                    store.publishMessage(change, live, entry, RoomEventSourceStanza.NONE);
                    return change.build();
                })
                .thenRun(() -> store.listeners(each -> each.onMessage(room, null, content)));
    }

    private LiveRoom existing(BareJid room) throws RoomException {
        LiveRoom live = store.at(room);
        RoomException.when(
                live.room() == null || store.isAbandoned(live), Condition.ITEM_NOT_FOUND, "there is no such room");
        return live;
    }

    private CompletionStage<?> commit(Decision decision) {
        return OptimisticUpdate.commit(
                this::submit,
                () -> new Plan<>(decision.decide(), true),
                () -> new RoomException(Condition.RESOURCE_CONSTRAINT, "the room keeps changing; try again"));
    }

    /** An operator must be able to ban a user who has filled the memory for rooms. */
    private CompletionStage<Tables.Outcome> submit(Change change) {
        try {
            return writer.admit(change, Priority.RESERVED, null, writer::commit);
        } catch (RoomException noMemory) {
            return CompletableFuture.failedFuture(noMemory);
        }
    }
}
