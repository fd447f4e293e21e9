package org.trestle.feature.admin;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountException;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.StateFullException;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.feature.AdHocStep;
import org.trestle.xmpp.feature.CredentialStrength;

/** Builds and validates the forms of XEP-0133, and maps failures to stanza errors. */
final class AdminForms {
    /** The maximum number of accounts in one command. */
    static final int MAX_JIDS = 1_000;

    private AdminForms() {}

    /** Asks the requester to fill in a form, and continues the command once all required fields have been submitted. */
    static CompletionStage<AdHocStep> form(
            String title, String instructions, List<Field> fields, AdHocStep.Continuation then) {
        DataForm form = DataForm.of(DataForm.Type.FORM, AdminCommand.ADMIN, title, instructions, fields);
        return AdHocStep.ask(form, submitted -> {
            String meaning = submitted.formType();
            if (meaning != null && !meaning.equals(AdminCommand.ADMIN)) {
                return AdHocStep.badPayload("the FORM_TYPE must be " + AdminCommand.ADMIN);
            }
            for (Field field : fields) {
                if (field.required() && submitted.value(field.var()) == null) {
                    return AdHocStep.badPayload("the field " + field.var() + " is missing");
                }
            }
            return then.submitted(submitted);
        });
    }

    /** Asks the requester for a list of accounts, and applies {@code work} to each if all are {@code permitted}. */
    static CompletionStage<AdHocStep> accounts(
            String title,
            String instructions,
            Predicate<String> permitted,
            Function<String, CompletionStage<Void>> work) {
        Field field = Field.of(Field.Kind.JID_MULTI, "accountjids", "The addresses of the accounts")
                .asRequired();
        return form(title, instructions, List.of(field), form -> each(form.values("accountjids"), permitted, work));
    }

    private static CompletionStage<AdHocStep> each(
            List<String> jids, Predicate<String> permitted, Function<String, CompletionStage<Void>> work) {
        if (jids.size() > MAX_JIDS) {
            return AdHocStep.badPayload("at most " + MAX_JIDS + " accounts at once");
        }
        for (String jid : jids) {
            if (Jid.parse(jid) == null) {
                return AdHocStep.badPayload("\"" + shortened(jid) + "\" is not a JID");
            }
            if (!permitted.test(jid)) {
                return AdHocStep.refused(CredentialStrength.REFUSAL);
            }
        }
        CompletionStage<Integer> all = CompletableFuture.completedFuture(0);
        for (String jid : jids) {
            all = all.thenCompose(count -> work.apply(jid).thenApply(done -> count + 1));
        }
        return reported(all.thenCompose(count -> AdHocStep.done(null)));
    }

    /** Returns the canonical bare JID, or null if the text is not a bare JID. */
    static @Nullable String account(@Nullable String text) {
        return text != null && Jid.parse(text) instanceof BareJid jid ? jid.toString() : null;
    }

    /**
     * Converts the expected failures of a command step (a rejected account change, full storage or an unavailable
     * cluster) into stanza errors with a description. Any other failure is passed on.
     */
    static CompletionStage<AdHocStep> reported(CompletionStage<AdHocStep> step) {
        return step.exceptionallyCompose(failed -> {
            Throwable cause = FailureCauses.cause(failed);
            if (cause instanceof AccountException) {
                return AdHocStep.refused(StanzaError.of(Condition.NOT_ACCEPTABLE, String.valueOf(cause.getMessage())));
            }
            if (cause instanceof StateFullException) {
                return AdHocStep.refused(new StanzaError(
                        StanzaError.Type.WAIT,
                        Condition.RESOURCE_CONSTRAINT,
                        String.valueOf(cause.getMessage()),
                        null));
            }
            if (cause instanceof ClusterUnavailableException) {
                return AdHocStep.refused(new StanzaError(
                        StanzaError.Type.WAIT,
                        Condition.INTERNAL_SERVER_ERROR,
                        "the cluster did not answer; try again",
                        null));
            }
            return CompletableFuture.failedFuture(failed);
        });
    }

    static String shortened(String text) {
        return text.length() <= 100 ? text : text.substring(0, 100) + "...";
    }
}
