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

            - **Syntax.** Enclose names with dots or `@` in double quotes. Do the same for a text with `#`, and give each [duration](options.md#durations-and-sizes) a unit. Two different values for one setting are
              refused. `null` or `none` clears a field, and `{ text = "none" }` is that word itself. The file has no includes or substitutions, and at most 4 MiB or about 100,000 lines.
            - **Secrets.** A secret or file is `{ file = PATH }`, relative to the settings file, or `{ env = NAME }`. The program `trestle` reads it with
              your permissions; over SSH and HTTPS, no reference is read. An export adds `optional = true`, which keeps the cluster's value if the reference
              cannot be read. A change of an outside service needs its secrets again. [Files with secrets](ports-and-files.md#files-with-secrets) says what such a file may hold.
            - **Checks.** Apply first checks the whole file, and names the line of each mistake. A command can still refuse later, for example if a server
              is unreachable or a limit is reached. The earlier changes then stay, and the next run continues from there.
            - **Repetition.** A run without differences writes nothing. Runs on several nodes take turns, and wait up to five minutes for that.
            - **Accounts.** An export has the administrators and the accounts that other settings name. A new account without `password` gets a random one,
              so give those of Jitsi's service accounts here.
            - **Spaces and rooms.** A space is named by its URI, or as `"call-id:1001"` if it has none. A new space gets a new join link, and a random passcode unless it has `passcode = null`. An export omits the rooms of users.

            With `--json`, apply reports `changed` and diff reports `differs`. Both list the `changes`, the omitted settings that are `kept`, the references
            that were `notCompared`, the `remainingAccess` and the `lockouts`. The last two are warnings, and do not change the exit code.

            The file does not have the [options](options.md) and certificates of single nodes, the members and edges, or what only `/api/v1` or an XMPP client can set,
            such as external TURN servers and the passwords of rooms. It does not replace a [backup](../how-to/backup.md).

            ## Deletion

            Each apply records what the file manages, under the file's name without its directory, or under `--name NAME`. Give different files different names. A setting
            belongs to the first file that states it, until another that states it is applied with one of these options.

            | Option | What apply deletes |
            |---|---|
            | None | Nothing. It warns about the access that remains although the file lacks it. |
            | `--prune-managed` | What this file has managed and no longer states, even if the whole section is gone. Use this in automation. Standard input, SSH and HTTPS need `--name`. Deleting a component also ends the users' subscriptions to its contacts. |
            | `--prune` | All that the file's sections and lists lack, even if a command or another file has created it, so `oidc {}` ends single sign-on. It keeps components, affiliations, and the spaces of users and of `/api/v1`. It also allows a new primary domain. |

            Both options also close a managed field that gives access when its line is deleted, such as `admin`, `ssh-keys`, `owner`, `anonymous` or `registration`.
            Other fields keep their values, so deleting the line `passcode` opens no space. Accounts, rooms, bans and a room's last owner always stay; [end a user's access](../how-to/users.md) with
            `xmpp user end-access`. Apply refuses to delete the last operator with the role `admin`. It never passes `--force`, so a change that would delete stored data is refused.

            ## Lockouts

            Like a [rollback](../explanation/storage.md#lockouts), apply does not undo a revocation. It leaves these settings out, warns about each, and applies the rest:

            - A password, passcode or other secret that was replaced by other means since a file set it, including `passcode = null`. The last 32 values are remembered as hashes.
            - An operator, account, call bridge, component or TURN user that was deleted since, and a role, key, privilege or membership that was taken away.
            - A role or membership for a disabled account.
            - A file's first passcode for a space whose present one has eight or more digits, and its first password for a disabled account. A revocation may have generated these.

            Remove the setting from the file, or give it a new secret. To restore it instead, add `--restore-access` with the names from the warnings, separated by commas, or with `all`.

            ## Sections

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
