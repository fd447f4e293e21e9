/** Tests of calls with the packaged bridge. */
@NullMarked
package org.trestle.deploy.calls;

import org.jspecify.annotations.NullMarked;
