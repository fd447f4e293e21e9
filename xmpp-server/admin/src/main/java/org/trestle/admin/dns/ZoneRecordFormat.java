package org.trestle.admin.dns;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.base.address.IdnConverter;
import org.trestle.runtime.shell.ConsoleException;
import org.xbill.DNS.Master;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;

/** Parses and formats one record in zone file syntax, such as {@code xmpp1.example.com. 300 IN A 10.0.0.1}. */
public final class ZoneRecordFormat {
    private static final long DEFAULT_TTL_SECONDS = 300;

    /** A quoted string is one match, and is never a host name. */
    private static final Pattern WORD_OR_STRING = Pattern.compile("\"[^\"]*\"|[^\\s\"]+");

    private ZoneRecordFormat() {}

    /** Parses a record that an operator has entered. */
    public static Record of(String text) throws ConsoleException {
        String example = ", such as: xmpp1.example.com. IN A 10.0.0.1";
        if (text.lines().count() != 1 || text.startsWith("$")) {
            throw new ConsoleException("this is not one record" + example);
        }
        try {
            Record record = read(WORD_OR_STRING
                    .matcher(text)
                    .replaceAll(word -> Matcher.quoteReplacement(
                            word.group().startsWith("\"") ? word.group() : IdnConverter.host(word.group()))));
            if (record != null) {
                return record;
            }
        } catch (IOException failure) {
            throw new ConsoleException(
                    "\"" + text + "\" is not a valid DNS record: "
                            + String.valueOf(failure.getMessage()).replaceFirst("^.*?:\\d+: ", "") + example,
                    failure);
        }
        throw new ConsoleException("there is no record in \"" + text + "\"" + example);
    }

    /** Parses a stored record that has already been validated. */
    public static Record parseStored(String text) {
        try {
            return java.util.Objects.requireNonNull(read(text));
        } catch (IOException damaged) {
            throw new IllegalStateException("node.state contains an invalid DNS record: " + text, damaged);
        }
    }

    private static @org.jspecify.annotations.Nullable Record read(String text) throws IOException {
        try (Master lines = new Master(
                new ByteArrayInputStream((text + "\n").getBytes(StandardCharsets.UTF_8)),
                Name.root,
                DEFAULT_TTL_SECONDS)) {
            lines.disableIncludes(); // Disable $INCLUDE, so that an operator's input cannot read a file on this host.
            return lines.nextRecord();
        }
    }

    /** Returns the canonical form in which records are stored and compared. */
    public static String format(Record record) {
        return record.toString().replace('\t', ' ').replaceAll(" +", " ");
    }
}
