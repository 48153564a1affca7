import { Sequelize } from 'sequelize';
import { serve } from './serve-routes.mjs';
const db = new Sequelize(process.env.DB_URL, { logging: false });
const [Order, Mail] = ['order', 'mail'].map((name) => db.define(name, {}, { timestamps: false }));
serve({
  order: (id) => db.transaction(async (transaction) => {
    await Order.create({ id }, { transaction });
    transaction.afterCommit(() => Mail.create({ id }));
  }),
});
