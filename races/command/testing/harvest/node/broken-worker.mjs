throw new Error('this worker has no queue');
