package org.trestle.operations.diagnostics.support;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Writes the ZIP archive of a support bundle: an index with the diagnosis and the list of files, followed by the files.
 */
final class SupportBundleWriter {
    private static final int BUFFER_BYTES = 64 << 10;

    private SupportBundleWriter() {}

    /**
     * The header of a support bundle's index file.
     *
     * @param nodes the nodes that responded
     * @param unresponsive the nodes that did not respond
     * @param verdict the output of {@code xmpp doctor}
     */
    record IndexHeader(Instant createdAt, List<String> nodes, List<String> unresponsive, String verdict) {
        String text(Map<String, String> texts) {
            StringBuilder text = new StringBuilder("Trestle, " + createdAt.truncatedTo(ChronoUnit.SECONDS) + "\n")
                    .append("Answered: ")
                    .append(nodes.isEmpty() ? "nobody" : String.join(", ", nodes))
                    .append("\nSilent: ")
                    .append(unresponsive.isEmpty() ? "nobody" : String.join(", ", unresponsive))
                    .append("\n\n")
                    .append(verdict)
                    .append("\nNODE/log.txt has each node's latest log lines, and NODE/options.txt its "
                            + "non-default options.\n")
                    .append(
                            "cluster/ has the output of cluster-wide commands. Secrets are replaced with [secret].\n\n");
            texts.forEach((name, content) -> text.append(name)
                    .append("  ")
                    .append(content.lines().count())
                    .append(" lines\n"));
            return text.toString();
        }
    }

    static void write(OutputStream to, IndexHeader cover, Map<String, String> texts, SecretRedactor redaction)
            throws IOException {
        ZipOutputStream zip = new ZipOutputStream(new BufferedOutputStream(to, BUFFER_BYTES), StandardCharsets.UTF_8);
        entry(zip, "index.txt", redaction.redact(cover.text(texts)));
        for (Map.Entry<String, String> text : texts.entrySet()) {
            entry(zip, text.getKey(), redaction.redact(text.getValue()));
        }
        zip.finish();
        zip.flush();
    }

    private static void entry(ZipOutputStream zip, String name, String text) throws IOException {
        zip.putNextEntry(new ZipEntry(name.replace("..", "_")));
        zip.write(text.getBytes(StandardCharsets.UTF_8));
        zip.closeEntry();
    }
}
