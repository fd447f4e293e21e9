package org.trestle.xmpp.feature;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/** The next response of an ad-hoc command (XEP-0050 2.4). */
public sealed interface AdHocStep {

    /** The namespace of commands and of their error conditions. */
    String COMMANDS = "http://jabber.org/protocol/commands";

    /** Processes a submitted form. */
    @FunctionalInterface
    interface Continuation {
        CompletionStage<AdHocStep> submitted(DataForm form);
    }

    /**
     * The command requests a form to be filled in.
     *
     * @param last whether submitting this form completes the command
     */
    record FormRequest(DataForm form, boolean last, Continuation then) implements AdHocStep {}

    /**
     * The command has ended.
     *
     * @param payload the result, or null
     * @param failure a description of the failure, or null on success
     */
    record Done(@Nullable Element payload, @Nullable String failure) implements AdHocStep {}

    /** The step was refused. The previous form can be submitted again. */
    record Refused(StanzaError error) implements AdHocStep {}

    /** Ends the command successfully. */
    static CompletionStage<AdHocStep> done(@Nullable DataForm result) {
        return CompletableFuture.completedFuture(new Done(result == null ? null : result.element(), null));
    }

    /** Requests the final form of the command. */
    static CompletionStage<AdHocStep> ask(DataForm form, Continuation then) {
        return CompletableFuture.completedFuture(new FormRequest(form, true, then));
    }

    /** Rejects the submitted values with {@code bad-request} and {@code bad-payload}. */
    static CompletionStage<AdHocStep> badPayload(String reason) {
        return refused(new StanzaError(
                StanzaError.Type.MODIFY,
                Condition.BAD_REQUEST,
                reason,
                Element.of("bad-payload", COMMANDS).build()));
    }

    static CompletionStage<AdHocStep> refused(StanzaError error) {
        return CompletableFuture.completedFuture(new Refused(error));
    }
}
