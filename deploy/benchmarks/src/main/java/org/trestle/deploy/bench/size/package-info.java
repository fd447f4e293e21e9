/** Tries the configurations that the manual recommends. */
@NullMarked
package org.trestle.deploy.bench.size;

import org.jspecify.annotations.NullMarked;
