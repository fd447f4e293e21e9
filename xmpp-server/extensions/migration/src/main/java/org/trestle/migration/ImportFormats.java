package org.trestle.migration;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.trestle.migration.ejabberd.EjabberdSqlSource;
import org.trestle.migration.ejabberd.MnesiaDumpSource;
import org.trestle.migration.prosody.ProsodyGroupsFile;
import org.trestle.migration.prosody.ProsodySource;
import org.trestle.migration.source.ImportSource;
import org.trestle.migration.source.InputFiles;
import org.trestle.migration.xep0227.Xep0227Source;
import org.trestle.runtime.console.CommandFileResult;
import org.trestle.runtime.shell.ConsoleException;

/** Recognizes the format of an import from its content. */
final class ImportFormats {
    private static final int SNIFFED_BYTES = 1024;
    private static final String FORMATS =
            "\"xmpp import\" reads an XEP-0227 file, a directory of such files, Prosody's data directory or groups file, a file written by \"ejabberdctl dump\", or a directory with ejabberd's SQL tables as JSON";

    private ImportFormats() {}

    /** @param domain the domain of accounts whose format does not record it */
    static ImportSource detect(InputFiles files, String name, String domain) throws IOException, ConsoleException {
        if (name.equals("-")) {
            throw new ConsoleException(
                    "an import reads its input twice, so it cannot read standard input; give the name of a file");
        }
        List<String> entries = files.list(name);
        return entries == null
                ? ofFile(files, name)
                : ofDirectory(files, name.replaceFirst("(?<=.)/+$", ""), entries, domain);
    }

    private static ImportSource ofFile(InputFiles files, String name) throws IOException, ConsoleException {
        String start = start(files, name);
        if (start.startsWith("<")) {
            return new Xep0227Source(files, List.of(name), List.of());
        }
        if (start.startsWith("{tables,")) {
            return new MnesiaDumpSource(files, name);
        }
        if (start.matches("\\[[^{\"]*?].*@.*")) {
            return new ProsodyGroupsFile(files, name);
        }
        throw new ConsoleException(CommandFileResult.name(name)
                + (start.isEmpty() ? " is empty; " : " has an unknown format; ")
                + FORMATS);
    }

    /** Returns the printable ASCII characters at the start of a file. */
    private static String start(InputFiles files, String name) throws IOException, ConsoleException {
        try (InputStream in = files.open(name)) {
            return new String(in.readNBytes(SNIFFED_BYTES), StandardCharsets.ISO_8859_1).replaceAll("[^!-~]", "");
        }
    }

    private static ImportSource ofDirectory(InputFiles files, String name, List<String> entries, String domain)
            throws IOException, ConsoleException {
        if (EjabberdSqlSource.isAmong(entries)) {
            return new EjabberdSqlSource(files, name, entries, domain);
        }
        ImportSource prosody = ProsodySource.find(files, name);
        if (prosody != null) {
            return prosody;
        }
        List<String> documents = new ArrayList<>();
        List<String> others = new ArrayList<>();
        for (String entry : entries) {
            // Skip XML files whose root is <host> or <user>; they are fragments that a complete XEP-0227 document
            // includes.
            if (entry.toLowerCase(Locale.ROOT).endsWith(".xml")
                    && !start(files, name + "/" + entry).matches("(<\\?.*?\\?>)?<(host|user).*")) {
                documents.add(name + "/" + entry);
            } else {
                others.add(name + "/" + entry);
            }
        }
        if (documents.isEmpty()) {
            throw new ConsoleException("the directory " + name + " holds no data in a known format; " + FORMATS);
        }
        return new Xep0227Source(files, documents, others);
    }
}
