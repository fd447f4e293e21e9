package org.trestle.feature.jitsi;

import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Role;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;

/**
 * A message from a participant of a meeting to a service.
 *
 * @param element the first child of the message
 * @param room the meeting or breakout room that the request concerns; the sender is an occupant of it
 * @param reply sends a stanza back to the sender
 * @param await makes the later stanzas of the sender, and the later requests about the room, wait for a change
 */
public record ParticipantServiceRequest(
        Message message,
        Element element,
        JitsiInstallation installation,
        BareJid room,
        Occupant sender,
        Consumer<Stanza> reply,
        Consumer<CompletionStage<?>> await) {

    public void refuse(StanzaError reason) {
        Stanza error = reason.error(message);
        if (error != null) {
            reply.accept(error);
        }
    }

    /** Returns whether the sender is a moderator. If not, it replies with an error. */
    public boolean requireModerator() {
        boolean allowed = sender.role() == Role.MODERATOR;
        if (!allowed) {
            refuse(StanzaError.of(Condition.FORBIDDEN, "only moderators may do this"));
        }
        return allowed;
    }

    /** Replies with an error if the change is not committed. Must be called while the request is being handled. */
    public void reportFailure(CompletionStage<Boolean> change) {
        await.accept(change.whenComplete((written, failed) -> {
            if (failed != null) {
                refuse(CommitFailureStanzaErrors.error(failed, "the cluster did not answer; try again"));
            } else if (!written) {
                refuse(
                        StanzaError.of(
                                Condition.RESOURCE_CONSTRAINT,
                                "nothing was stored: the meeting has ended, or you or the meeting have reached a storage limit"));
            }
        }));
    }
}
