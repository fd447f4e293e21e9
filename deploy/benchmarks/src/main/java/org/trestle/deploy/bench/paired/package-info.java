/** Compares builds that run at the same time, so that the host's varying speed affects them alike. */
@NullMarked
package org.trestle.deploy.bench.paired;

import org.jspecify.annotations.NullMarked;
