package org.trestle.operations.backup;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.Plurals;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.console.CheckResult;
import org.trestle.runtime.console.Confirmation;

/** Reports the items that a backup, a restore or a rollback lacks, in the same way for each command. */
final class MissingItems {
    private MissingItems() {}

    /** Returns the value of the JSON field, which is omitted if nothing is missing. */
    static @Nullable List<String> orNull(List<String> missing) {
        return missing.isEmpty() ? null : missing;
    }

    static int exitCode(List<String> missing) {
        return missing.isEmpty() ? 0 : CheckResult.EXIT_INCOMPLETE;
    }

    /** Returns the text output of a command: its messages, then one line for each missing item, and then their number. */
    static String text(List<String> lines, List<String> missing) {
        StringBuilder text = new StringBuilder(Confirmation.FIELDS.text(new Confirmation(lines)));
        missing.forEach(item ->
                text.append("MISSING: ").append(TerminalEscaper.of(item)).append('\n'));
        if (!missing.isEmpty()) {
            text.append("INCOMPLETE: ")
                    .append(Plurals.count(missing.size(), "item is", "items are"))
                    .append(" missing; \"xmpp upload list --lost\" lists the files that the cluster cannot read now\n");
        }
        return text.toString();
    }
}
