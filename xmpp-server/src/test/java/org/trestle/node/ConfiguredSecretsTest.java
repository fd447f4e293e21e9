package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.alarm.Alarm;

final class ConfiguredSecretsTest {
    @TempDir
    Path directory;

    private List<String> alarmsAtStart(String options) throws Exception {
        Path file = Files.writeString(directory.resolve("node.conf"), """
                trestle {
                  data = data, node.name = n1
                  cluster { peers = [127.0.0.1], secret-file = cluster }
                  alarms.webhook { url = "http://127.0.0.1/", secret-file = hook }
                  alarms.mail { server = localhost, from = "a@example.com", to = ["b@example.com"], user = a, password-file = mail }
                  %s
                }
                """.formatted(options));
        List<Alarm> alarms =
                ConfiguredSecrets.watch(NodeOptions.load(file, null), () -> 0).now();
        assertFalse(alarms.toString().contains("Xk7"), alarms::toString);
        return alarms.stream().map(alarm -> alarm.type() + " " + alarm.about()).toList();
    }

    @Test
    void everyFileIsReadAtTheStart() throws Exception {
        assertEquals(
                List.of(
                        "secretUnusable n1/trestle.cluster.secret-file",
                        "secretUnusable n1/trestle.alarms.mail.password-file",
                        "secretUnusable n1/trestle.alarms.webhook.secret-file"),
                alarmsAtStart(""));
        Files.writeString(directory.resolve("cluster"), "{\"errors\":[\"Xk7 is denied\"]}\n");
        Files.writeString(directory.resolve("mail"), "SMTP_PASSWORD=Xk7\n");
        Files.writeString(directory.resolve("hook"), "x7=Kq9!vLm2Tz@4pWc8\nurl: chat.example.com\n");
        String cluster = "secretAmbiguous n1/trestle.cluster.secret-file";
        assertEquals(List.of(cluster, "secretAmbiguous n1/trestle.alarms.mail.password-file"), alarmsAtStart(""));
        assertEquals(List.of(cluster), alarmsAtStart("cluster.witness = true"));
        Files.writeString(directory.resolve("mail"), "# verbatim\nSMTP_PASSWORD=Xk7\n");
        assertEquals(List.of(cluster), alarmsAtStart(""));
    }
}
