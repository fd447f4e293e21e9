package org.trestle.admin.manual;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.trestle.runtime.console.ConsoleCommand;

/**
 * Writes the manual pages and completion scripts to their standard locations under a directory such as
 * {@code /usr/share}.
 */
public record ManualFiles(List<ConsoleCommand<?>> commands) {
    private static final List<String> PROGRAMS = List.of("trestle", "xmpp");

    public void write(Path share) throws IOException {
        Manual manual = new Manual(commands);
        for (String name : Manual.PAGES) {
            int section = Manual.section(name);
            Path folder = Files.createDirectories(share.resolve("man/man" + section));
            Path file = folder.resolve(name + "." + section + ".gz");
            try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
                out.write(manual.page(name).getBytes(StandardCharsets.US_ASCII));
            }
        }
        Path folder = Files.createDirectories(share.resolve("bash-completion/completions"));
        for (String program : PROGRAMS) {
            Files.writeString(folder.resolve(program), ShellCompletion.of(commands));
        }
    }
}
