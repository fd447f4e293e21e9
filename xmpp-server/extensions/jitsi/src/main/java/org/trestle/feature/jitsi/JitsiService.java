package org.trestle.feature.jitsi;

import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.xml.Element;

/**
 * A service that accompanies meetings, such as polls or the lobby. One instance serves all installations. The package
 * documentation explains how to add one.
 */
public interface JitsiService {

    /** Returns the first label of the service's domain, such as {@code polls}. */
    String label();

    /**
     * Returns the identity type by which clients discover the service, such as {@code polls}, or null if they do not
     * look for it.
     */
    @Nullable
    String type();

    /** Returns whether the service is set up, so that clients may offer it to their users. */
    default boolean isAnnounced(JitsiInstallation installation) {
        return true;
    }

    /** Initializes the service. Called once, before the service handles any request. */
    void start(JitsiServiceContext meetings);

    /**
     * Handles a request from a participant of a meeting. Runs on the event loop of the participant's session and must
     * not block.
     */
    default void handle(ParticipantServiceRequest request) {}

    /** Returns whether the service drops this kind of message, which then costs its sender nothing. */
    default boolean ignores(Element request) {
        return false;
    }

    /** Returns the size of the record that a request may rewrite, or nothing if it may rewrite any record of the meeting. */
    default OptionalInt rewrittenBytes(BareJid room, Occupant sender, Element request) {
        return OptionalInt.empty();
    }

    /** Returns the rules that the service adds to meeting rooms. */
    default RoomRules inMeetings() {
        return RoomRules.DEFAULT;
    }

    /** Returns the additional rules for rooms on the service's own domain, or null if it has no rooms. */
    default @Nullable RoomRules ownRooms() {
        return null;
    }

    /** Returns the meeting that a room at the address of this service belongs to, or null. */
    default @Nullable BareJid meeting(BareJid room) {
        return null;
    }

    /**
     * Returns whether the service's rooms are meetings themselves, as breakout rooms are. If so, the focus creates
     * them, and the {@link #inMeetings} rules of all services apply to them.
     */
    default boolean hasMeetings() {
        return false;
    }

    /**
     * Called when the focus tells a client that it has authenticated as {@code account}, possibly on another connection.
     * Returns the change for which that answer must wait, or null. The change fails or yields false if the client must ask again.
     */
    default @Nullable CompletionStage<Boolean> onAuthenticated(BareJid room, FullJid client, BareJid account) {
        return null;
    }
}
