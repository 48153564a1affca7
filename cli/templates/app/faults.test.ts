import { scenarioTest } from 'ftest/vitest';
import { myApp, myRule } from './ftest.config.js';

scenarioTest('my rule holds under kills and broken connections', { target: myApp, nemesis: ['kill', 'reset'] }, myRule);
