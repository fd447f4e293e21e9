package org.trestle.admin.alarm;

import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.xmpp.endpoint.Backlog;

/** The JSON form of a lasting backlog, which is the same in the status of every kind of recipient. */
public final class BacklogOutput {
    public static final String NAME = "lastingBacklog";

    public static final OutputFields<Backlog> FIELDS = OutputFields.of(fields -> fields.optional(
                    "stanzas", OutputSchema.NUMBER, each -> each.stanzas() == 0 ? null : each.stanzas())
            .with("bytes", OutputSchema.NUMBER, Backlog::bytes)
            .with("ageMillis", OutputSchema.NUMBER, each -> each.age().toMillis()));

    private BacklogOutput() {}
}
