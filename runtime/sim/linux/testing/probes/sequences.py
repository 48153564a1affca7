"""Makes random sequences of calls, and answers with each call and its result.

The variables FIRST_SEED and SEEDS select the sequences, and KIND one of the classes in `KINDS`. Such a class is created
with a `random.Random` for each sequence. Its `step()` makes one call, and returns a description of the call and its answer.
"""
import os
import random

from file_sequences import FileCalls
from runner import main, probes
from socket_sequences import DatagramCalls, StreamCalls

KINDS = {'tcp': StreamCalls, 'udp': DatagramCalls, 'file': FileCalls}
STEPS = 50


def sequence(seed):
    calls = KINDS[os.environ['KIND']](random.Random(seed))
    return ['%s: %s' % calls.step() for _ in range(STEPS)]


first_seed = int(os.environ['FIRST_SEED'])
for seed in range(first_seed, first_seed + int(os.environ['SEEDS'])):
    probes[f'seed {seed}'] = lambda seed=seed: sequence(seed)
main()
