package org.trestle.deploy.install;

import java.io.IOException;
import java.nio.file.Path;
import org.trestle.deploy.support.Shell;

/** Creates a Debian package that differs from this build's only in its version. */
public final class NextRelease {
    private NextRelease() {}

    public static Path of(Path debian, String version, Path scratch) throws IOException, InterruptedException {
        Shell.run(
                "env",
                "-C",
                scratch.toString(),
                "sh",
                "-ec",
                """
                dpkg-deb --raw-extract "$0" next
                sed -i "s/^Version: .*/Version: $1/" next/DEBIAN/control
                sed -i "s/^version=.*/version=$1/" next/usr/lib/trestle/lib/build.properties
                dpkg-deb -Znone --build next "$1.deb"
                rm -r next
                """,
                debian.toAbsolutePath().toString(),
                version);
        return scratch.resolve(version + ".deb");
    }
}
