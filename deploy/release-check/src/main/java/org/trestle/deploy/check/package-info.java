/** The program behind {@code .ci/run release-check}, which {@code docs/contributing/releasing.md} describes. */
@NullMarked
package org.trestle.deploy.check;

import org.jspecify.annotations.NullMarked;
