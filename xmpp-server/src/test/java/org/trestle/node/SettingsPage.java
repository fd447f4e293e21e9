package org.trestle.node;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.trestle.admin.capability.SettingType.Trait;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.operations.settings.CommandTemplate;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.testing.GeneratedPage;

/** Generates the reference page of the settings file. */
final class SettingsPage {
    private static final String INTRODUCTION = """
            `trestle settings export` prints the settings that the cluster shares as one HOCON file. `trestle settings diff FILE` shows how a file
            differs from the cluster, and `trestle settings apply FILE` runs the [commands](commands.md) that remove the differences. All three need a quorum.

            ```hocon
            domain = "example.com"
            call-bridges {
              cb1 { secret { file = "secrets/cb1" } }
            }
            operators {
              ops { role = admin, password { env = OPS_PASSWORD } }
            }
            spaces {
              standup { name = "Stand-up", call-id = 1001 }
            }
            ```

            - **Syntax.** Enclose names with dots or `@` in double quotes. `null` clears a field. The file has no includes or substitutions, and at most 4 MiB or about 100,000 lines.
            - **Secrets.** A secret or file is `{ file = PATH }`, relative to the settings file, or `{ env = NAME }`. The program `trestle` reads it with
              your permissions; over SSH and HTTPS, no reference is read. An export adds `optional = true`, which keeps the cluster's value if the reference
              cannot be read. A change of an outside service needs its secrets again.
            - **Checks.** Apply first checks the whole file, and names the line of each mistake. A command can still refuse later, for example if a server
              is unreachable or a limit is reached. The earlier changes then stay, and the next run continues from there.
            - **Repetition.** A run without differences writes nothing. Runs on several nodes take turns, and wait up to five minutes for that.
            - **Deletion.** Whatever the file omits stays, including the members, keys, privileges and addresses that a list lacks. `--prune` deletes these
              within the sections and lists that the file has, so `oidc {}` then ends single sign-on. It also allows a new primary domain. It never deletes
              accounts, components, rooms, their affiliations, or spaces that users have created. Apply never passes `--force`, so a change that would delete stored data is refused.
            - **Accounts.** An export has the administrators and the accounts that other settings name. A new account without `password` gets a random one,
              so give those of Jitsi's service accounts here. Remove a dismissed user from the file, or the next run restores the account and its memberships.
            - **Spaces and rooms.** A space is named by its URI, or as `"call-id:1001"` if it has none. A new space gets a new join link. An export omits the rooms of users.

            With `--json`, apply reports `changed` and diff reports `differs`. Both list the `changes`, the omitted settings that are `kept`, and the references
            that were `notCompared`.

            The file does not have the [options](options.md) and certificates of single nodes, the members and edges, or what only `/api/v1` or an XMPP client can set,
            such as external TURN servers and the passwords of rooms. It does not replace a [backup](../how-to/backup.md).

            A field means the same as the argument or option of its command. A new entry needs the bold fields.
            """;

    private SettingsPage() {}

    static GeneratedPage generate(List<SettingsSection<?>> sections, CommandDispatcher commands) {
        GeneratedPage page = new GeneratedPage("settings.md", "Settings file", INTRODUCTION);
        page.row("Setting", "Values", "Commands");
        for (SettingsSection<?> section : sections) {
            String key = section.shape() == SettingsSection.Shape.NAMED
                    ? ".<" + section.keyType().description() + ">"
                    : "";
            page.row(
                    "`" + section.name() + key + "`",
                    fields(section),
                    CommandTemplate.of(section, commands).stream()
                            .map(template ->
                                    template.command().words().replaceFirst("^(xmpp \\S+|(?!xmpp)\\S+) .*", "$1 …"))
                            .distinct()
                            .collect(Collectors.joining("`, `", "`", "`")));
        }
        return page;
    }

    private static String fields(SettingsSection<?> section) {
        Map<String, List<String>> byType = new LinkedHashMap<>();
        for (SettingsSection.Field<?> field : section.fields().values()) {
            String emphasis = field.type().is(Trait.REQUIRED) ? "**" : "";
            byType.computeIfAbsent(
                            (field.type().is(Trait.LIST) ? "list of " : "")
                                    + field.type().description(),
                            type -> new ArrayList<>())
                    .add(emphasis + "`" + field.name() + "`" + emphasis);
        }
        return byType.entrySet().stream()
                .map(type -> (section.shape() == SettingsSection.Shape.VALUE
                                ? ""
                                : String.join(", ", type.getValue()) + ": ")
                        + type.getKey())
                .collect(Collectors.joining("<br>"));
    }
}
