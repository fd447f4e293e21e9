/** Tests of the web console. */
@NullMarked
package org.trestle.deploy.console;

import org.jspecify.annotations.NullMarked;
