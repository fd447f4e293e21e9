package org.trestle.feature.adhoc;

import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.AdHocCommand;
import org.trestle.xmpp.feature.AdHocStep;
import org.trestle.xmpp.feature.AdHocStep.FormRequest;
import org.trestle.xmpp.feature.IqRequest;

/** Handles one request for a command: it finds or opens the session, executes the step, and responds (XEP-0050 2.4). */
record CommandRequestHandler(CommandSessions sessions, IqRequest request, Jid requester, AdHocCommand command) {
    private static final Logger LOG = LoggerFactory.getLogger(CommandRequestHandler.class);

    void run() {
        CommandAction action = CommandAction.of(request.element().attribute("action"));
        String id = request.element().attribute("sessionid");
        if (action == null) {
            refuse(CommandError.MALFORMED_ACTION);
        } else if (!command.permits(requester)) {
            request.refuse(new StanzaError(
                    StanzaError.Type.CANCEL, Condition.FORBIDDEN, "you may not run this command", null));
        } else if (id == null) {
            begin(action);
        } else {
            proceed(action, id);
        }
    }

    private void begin(CommandAction action) {
        if (action != CommandAction.EXECUTE) {
            refuse(CommandError.BAD_ACTION);
            return;
        }
        CommandSession session = sessions.open(requester, command);
        if (session == null) {
            request.refuse(StanzaError.of(
                    Condition.RESOURCE_CONSTRAINT, "too many commands are in progress on this node; try again later"));
        } else if (session.tryAcquire()) {
            follow(session, command.begin(requester));
        }
    }

    private void proceed(CommandAction action, String id) {
        CommandSession session = sessions.find(id, requester, command);
        if (session == null) {
            refuse(sessions.wasIssued(id) ? CommandError.SESSION_EXPIRED : CommandError.BAD_SESSIONID);
        } else if (!session.tryAcquire()) {
            request.refuse(StanzaError.of(Condition.UNEXPECTED_REQUEST, "the previous step is still in progress"));
        } else {
            FormRequest current = session.current();
            if (action == CommandAction.CANCEL || (action != CommandAction.PREV && isCancelled())) {
                sessions.close(session);
                answer(session, "canceled", null, null, null);
            } else if (current == null) {
                sessions.close(session);
                refuse(CommandError.SESSION_EXPIRED);
            } else if (action == CommandAction.PREV && session.hasPrevious()) {
                session.pop();
                ask(session);
            } else if (action == CommandAction.EXECUTE
                    || action == (current.last() ? CommandAction.COMPLETE : CommandAction.NEXT)) {
                submit(session, current);
            } else {
                session.release(sessions.now());
                refuse(CommandError.BAD_ACTION);
            }
        }
    }

    /**
     * Returns whether the request cancels the command. A form of type cancel (XEP-0004 3.1) cancels the command
     * regardless of the action, and its values are ignored.
     */
    private boolean isCancelled() {
        Element x = request.element().child("x", DataForm.NAMESPACE);
        return x != null && "cancel".equals(x.attribute("type"));
    }

    private void submit(CommandSession session, FormRequest current) {
        Element x = request.element().child("x", DataForm.NAMESPACE);
        DataForm form = x == null ? null : DataForm.read(x);
        if (form == null || form.type() == DataForm.Type.FORM || form.type() == DataForm.Type.RESULT) {
            session.release(sessions.now());
            refuse(CommandError.BAD_PAYLOAD);
        } else {
            follow(session, current.then().submitted(form));
        }
    }

    /**
     * Handles the result of a step. An internal error ends the command session, because the outcome of the step is
     * unknown.
     */
    private void follow(CommandSession session, CompletionStage<AdHocStep> step) {
        step.whenComplete((next, failed) -> {
            if (failed != null) {
                LOG.warn("command {} failed: {}", command.node(), failed.toString());
                sessions.close(session);
                request.refuse(StanzaError.of(Condition.INTERNAL_SERVER_ERROR));
                return;
            }
            switch (next) {
                case FormRequest formRequest -> {
                    session.push(formRequest);
                    ask(session);
                }
                case AdHocStep.Done done -> {
                    sessions.close(session);
                    answer(session, "completed", null, done.payload(), done.failure());
                }
                case AdHocStep.Refused refused -> {
                    if (session.current() == null) {
                        sessions.close(session);
                    }
                    session.release(sessions.now());
                    request.refuse(refused.error());
                }
            }
        });
    }

    private void ask(CommandSession session) {
        FormRequest formRequest = session.current();
        if (formRequest == null) {
            throw new IllegalStateException("the command session has no pending form");
        }
        CommandAction forward = formRequest.last() ? CommandAction.COMPLETE : CommandAction.NEXT;
        List<CommandAction> allowed = session.hasPrevious() ? List.of(CommandAction.PREV, forward) : List.of(forward);
        Element.Builder actions = Element.of("actions", AdHocStep.COMMANDS).attribute("execute", word(forward));
        allowed.forEach(action -> actions.child(word(action)));
        session.release(sessions.now());
        answer(session, "executing", actions.build(), formRequest.form().element(), null);
    }

    private static String word(CommandAction action) {
        return action.name().toLowerCase(Locale.ROOT);
    }

    private void answer(
            CommandSession session,
            String status,
            @Nullable Element actions,
            @Nullable Element payload,
            @Nullable String failure) {
        Element.Builder answer = Element.of("command", AdHocStep.COMMANDS)
                .attribute("node", command.node())
                .attribute("sessionid", session.id)
                .attribute("status", status)
                .child(actions);
        if (failure != null) {
            answer.child(Element.of("note", AdHocStep.COMMANDS)
                    .attribute("type", "error")
                    .text(failure)
                    .build());
        }
        request.answer(answer.child(payload).build());
    }

    private void refuse(CommandError error) {
        request.refuse(error.error());
    }
}
