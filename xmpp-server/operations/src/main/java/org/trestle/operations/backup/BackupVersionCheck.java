package org.trestle.operations.backup;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.runtime.shell.BuildInfo;
import org.trestle.runtime.shell.UnusableFileException;

/** Rejects backups from a newer Trestle version, which may contain rows that this version cannot read. */
final class BackupVersionCheck {
    private static final Pattern NUMBERS = Pattern.compile("(\\d+)\\.(\\d+)\\.(\\d+).*");

    /** The version of this build. */
    static final String CURRENT = BuildInfo.CURRENT.version();

    private BackupVersionCheck() {}

    static void check(String writer, String reader) throws UnusableFileException {
        if (isNewer(writer, reader)) {
            throw new UnusableFileException("it was written by Trestle " + writer + ", and this is " + reader
                    + "; install that version or a later one");
        }
    }

    /**
     * Returns whether the first version is newer. A build without a version number is neither newer nor older than
     * another.
     */
    static boolean isNewer(String one, String other) {
        Matcher first = NUMBERS.matcher(one);
        Matcher second = NUMBERS.matcher(other);
        for (int part = 1; first.matches() && second.matches() && part <= 3; part++) {
            int difference = Integer.compare(Integer.parseInt(first.group(part)), Integer.parseInt(second.group(part)));
            if (difference != 0) {
                return difference > 0;
            }
        }
        return false;
    }
}
