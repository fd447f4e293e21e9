package org.trestle.admin.manual;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import org.trestle.runtime.console.ConsoleCommand;

/**
 * Writes the manual pages and completion scripts to their standard locations under a directory such as
 * {@code /usr/share}.
 */
public record ManualFiles(List<ConsoleCommand<?>> commands) {
    private static final List<String> PROGRAMS = List.of("trestle", "xmpp");

    /** The header field XFL (RFC 1952 2.3.1), which Java leaves empty. */
    private static final int EXTRA_FLAGS_OFFSET = 8;

    private static final byte MAXIMUM_COMPRESSION = 2;

    public void write(Path share) throws IOException {
        Manual manual = new Manual(commands);
        for (String name : Manual.PAGES) {
            int section = Manual.section(name);
            Path folder = Files.createDirectories(share.resolve("man/man" + section));
            Path file = folder.resolve(name + "." + section + ".gz");
            Files.write(file, compress(manual.page(name)));
        }
        Path folder = Files.createDirectories(share.resolve("bash-completion/completions"));
        for (String program : PROGRAMS) {
            Files.writeString(folder.resolve(program), ShellCompletion.of(commands));
        }
    }

    /** Does what {@code gzip -9} does, as Debian's policy requires for manual pages. */
    private static byte[] compress(String page) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes) {
            {
                def.setLevel(Deflater.BEST_COMPRESSION);
            }
        }) {
            out.write(page.getBytes(StandardCharsets.US_ASCII));
        }
        byte[] compressed = bytes.toByteArray();
        compressed[EXTRA_FLAGS_OFFSET] = MAXIMUM_COMPRESSION;
        return compressed;
    }
}
