package org.trestle.feature.muc;

import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/** What an operator does in a room. Each stage fails with a {@link RoomException} if the room refuses. Thread-safe. */
public interface RoomOperatorActions {
    /** Changes an affiliation, removes or updates the affected occupants, and notifies the others. */
    CompletionStage<?> affiliate(BareJid room, Jid user, Affiliation affiliation, String reason);

    /**
     * Creates a persistent room that counts against no account's quota.
     *
     * @param settings replace the defaults; see {@link #configure}
     */
    CompletionStage<?> create(BareJid room, @Nullable BareJid owner, Map<String, String> settings);

    /** Changes the fields of the configuration form, which are named without the prefix {@code muc#roomconfig_}. */
    CompletionStage<?> configure(BareJid room, Map<String, String> settings);

    /** Sends a message from the room's own address. */
    CompletionStage<?> send(BareJid room, String text);
}
