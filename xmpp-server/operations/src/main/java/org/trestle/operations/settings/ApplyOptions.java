package org.trestle.operations.settings;

import java.util.Objects;
import org.trestle.operations.backup.RestoredAccess;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The options of {@code settings apply} and {@code settings diff}.
 *
 * @param manager the name under which the cluster records what the file manages
 */
record ApplyOptions(String manager, boolean prune, boolean pruneManaged, RestoredAccess restored) {
    static final String PRUNE = "--prune";
    static final String PRUNE_MANAGED = "--prune-managed";
    static final String USAGE = "<file> [--prune] [--prune-managed] [--name NAME] [--restore-access NAMES]";

    private static final String UNNAMED = "-";
    private static final int MAX_NAME_CHARS = 255;

    static ApplyOptions of(ConsoleRequest request) throws ConsoleException {
        String name = Objects.requireNonNullElse(request.option("--name"), fileName(request));
        if (request.has("--name") && (name.isBlank() || name.length() > MAX_NAME_CHARS)) {
            throw new ConsoleException("--name needs 1 to " + MAX_NAME_CHARS + " characters; nothing was changed");
        }
        if (name.equals(UNNAMED) && request.has(PRUNE_MANAGED)) {
            throw new ConsoleException(
                    PRUNE_MANAGED
                            + " cannot tell this input from other files; name it, as in --name settings.conf; nothing was changed");
        }
        return new ApplyOptions(
                name,
                request.has(PRUNE),
                request.has(PRUNE_MANAGED),
                RestoredAccess.of(request.option(RestoredAccess.OPTION)));
    }

    private static String fileName(ConsoleRequest request) {
        String path = request.argument(0);
        return request.caller() != null || path.matches("/dev/stdin|.*/fd/\\d+")
                ? UNNAMED
                : path.substring(path.lastIndexOf('/') + 1);
    }

    /** Returns whether the run deletes. Only such a run takes settings over from other files, so a single use of a copy does not. */
    boolean deletes() {
        return prune || pruneManaged;
    }
}
