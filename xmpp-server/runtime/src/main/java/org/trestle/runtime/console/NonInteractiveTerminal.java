package org.trestle.runtime.console;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;
import org.trestle.runtime.shell.UnusableFileException;

/** A non-interactive terminal, whose files and secrets are supplied with the request. */
final class NonInteractiveTerminal implements Terminal {
    private static final int MAX_NOTES = 100;
    private static final int MAX_FILE_BYTES = 8 << 20;

    /** Matches the header of a data URL (RFC 2397), with an optional parameter for the original file name. */
    private static final Pattern DATA_URL = Pattern.compile(
            "data:[\\w.+/-]*(;(?!base64,|name=)[\\w=.-]*)*(;name=(?<name>[^;,]*))?;base64,", Pattern.DOTALL);

    private final Map<String, byte[]> files = new HashMap<>();
    private final Map<String, String> secrets = new HashMap<>();
    private final List<String> notes = new ArrayList<>();

    /**
     * Interprets the value of a file field and returns the file name to pass to the command. Multi-line text and a
     * base64 {@code data:} URL are stored as the file's content. Any other value, such as the name of a file on the
     * node, is returned unchanged.
     */
    String storeFile(String field, String value) throws ConsoleException {
        Matcher data = DATA_URL.matcher(value);
        if (data.lookingAt()) {
            String name = data.group("name");
            return storeFile(field, name, decoded(field, value.substring(data.end())));
        }
        return value.indexOf('\n') < 0 ? value : storeFile(field, null, value.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Stores a file under a directory named after its field, so that two files may have the same name. An unnamed file
     * is named after the field.
     */
    private String storeFile(String field, @Nullable String name, byte[] content) {
        String fileName =
                name == null || name.isEmpty() ? field.replaceFirst("-file$", "") + ".pem" : name.replace('/', '_');
        String path = field + "/" + fileName;
        files.put(path, content);
        return path;
    }

    private static byte[] decoded(String field, String base64) throws ConsoleException {
        try {
            return Base64.getDecoder().decode(base64);
        } catch (IllegalArgumentException failure) {
            throw new ConsoleException("the file in the field \"" + field + "\" is not valid base64", failure);
        }
    }

    /** Stores the secret that the API request supplied for a command option. */
    void secret(String option, String value) {
        secrets.put(option, value);
    }

    List<String> notes() {
        return List.copyOf(notes);
    }

    @Override
    public void out(String text) {
        err(text);
    }

    @Override
    public void err(String text) {
        if (notes.size() < MAX_NOTES) {
            notes.add(text.strip());
        }
    }

    @Override
    public byte[] file(String name) throws ConsoleException {
        byte[] content = files.get(name);
        if (content == null) {
            throw new ConsoleException(
                    "the request does not contain the file; send its content as text with at least one "
                            + "line break, or as data:;base64,…");
        }
        return content;
    }

    /** Creates a file that is returned in the response as a base64 {@code data:} URL, the same form as for uploads. */
    @Override
    public AtomicFileOutputStream create(String name, boolean replace) {
        return new AtomicFileOutputStream() {
            private final ByteArrayOutputStream content = new ByteArrayOutputStream();

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                if (content.size() + length > MAX_FILE_BYTES) {
                    throw new UnusableFileException(name + " is larger than " + (MAX_FILE_BYTES >> 20)
                            + " MiB, the limit for a response over HTTPS; run the command on a node");
                }
                content.write(bytes, offset, length);
            }

            @Override
            public String finish() {
                String fileName = name.substring(name.lastIndexOf('/') + 1).replaceAll("[;,]", "_");
                return "data:;name=" + fileName + ";base64,"
                        + Base64.getEncoder().encodeToString(content.toByteArray());
            }
        };
    }

    @Override
    public String secret(String prompt) throws ConsoleException {
        throw new ConsoleException("cannot prompt for input in an API request");
    }

    @Override
    public String suppliedSecret(String option) throws ConsoleException {
        String secret = secrets.get(option);
        if (secret == null) {
            throw new ConsoleException(
                    "the field \"" + Usage.fieldOf(option) + "\" is missing, and this request needs it");
        }
        return secret;
    }
}
