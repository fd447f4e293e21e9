/** The clients and components that the tests of several subjects share. */
@NullMarked
package org.trestle.deploy.support.client;

import org.jspecify.annotations.NullMarked;
