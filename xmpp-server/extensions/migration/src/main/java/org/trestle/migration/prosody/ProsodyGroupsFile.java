package org.trestle.migration.prosody;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.feature.imports.ImportedGroup;
import org.trestle.migration.source.ByteScanner;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.ImportSource;
import org.trestle.migration.source.InputFiles;
import org.trestle.runtime.shell.ConsoleException;

/** Reads the {@code groups_file} of Prosody's mod_groups, in which a line {@code [NAME]} is followed by a line per member. */
public final class ProsodyGroupsFile implements ImportSource {
    private final InputFiles files;
    private final String name;

    public ProsodyGroupsFile(InputFiles files, String name) {
        this.files = files;
        this.name = name;
    }

    @Override
    public String format() {
        return "the groups file of Prosody";
    }

    @Override
    public void readOwners(ImportSink sink) {}

    @Override
    public void readData(ImportSink sink) throws IOException, ConsoleException {
        Map<String, List<String>> groups = new LinkedHashMap<>();
        String group = "default";
        // The whole file counts as one record, because all groups are held in memory.
        try (ByteScanner in = new ByteScanner(name, files.open(name))) {
            while (in.peekToken() != ByteScanner.END) {
                in.startValue(0);
                String position = name + ", line " + in.line();
                byte[] bytes = in.take(c -> c != '\n' && c != '\r').getBytes(StandardCharsets.ISO_8859_1);
                String line = new String(bytes, StandardCharsets.UTF_8).strip();
                if (line.indexOf('\uFFFD') >= 0) {
                    throw in.damaged("the line is not in UTF-8");
                }
                if (line.startsWith("[")) {
                    if (!line.endsWith("]")) {
                        throw in.damaged("the name of a group must end with \"]\"");
                    }
                    group = line.substring(line.startsWith("[+") ? 2 : 1, line.length() - 1);
                    groups.computeIfAbsent(group, first -> new ArrayList<>());
                    if (line.startsWith("[+")) {
                        sink.skipped("the visibility of the public group " + group, "only its members see each other");
                    }
                } else {
                    String[] parts = line.split("=", 2);
                    groups.computeIfAbsent(group, first -> new ArrayList<>()).add(parts[0].strip());
                    if (parts.length > 1 && !parts[1].isBlank()) {
                        sink.skippedField("the members of groups", "for the display name", () -> position);
                    }
                }
            }
        }
        for (Map.Entry<String, List<String>> each : groups.entrySet()) {
            sink.attempt(
                    () -> "the group " + each.getKey(),
                    () -> sink.group(new ImportedGroup(each.getKey(), "", true, each.getValue(), null)));
        }
    }
}
