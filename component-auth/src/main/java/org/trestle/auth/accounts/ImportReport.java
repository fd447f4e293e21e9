package org.trestle.auth.accounts;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The progress of an import.
 *
 * @param added new accounts
 * @param updated accounts whose password was changed
 * @param unchanged accounts that already had that password
 * @param refused the number of invalid lines
 * @param left accounts that have not been processed
 * @param errors the first {@value #ERRORS_KEPT} invalid lines
 */
public record ImportReport(int added, int updated, int unchanged, int refused, int left, List<LineError> errors) {

    /** Maximum number of invalid lines that a report lists. */
    public static final int ERRORS_KEPT = 100;

    /**
     * A skipped line, numbered from 1, and the reason. It never contains the password.
     *
     * @param jid the line's address, or null if it has none, or if that field may hold a password
     */
    public record LineError(int line, @Nullable String jid, String reason) {
        @Override
        public String toString() {
            return "line " + line + ": " + reason;
        }
    }

    public ImportReport {
        errors = List.copyOf(errors);
    }
}
